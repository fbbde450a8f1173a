# What the scripts of the real cluster share. They set `dir`, the cluster's directory, before they source this file.
here=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
cache=${ORDINAL_TEST_CACHE:-${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/ordinal-tests}
# The control plane has the address $net.1. Node N has $net.1N, and its pods have $pods.N.0/24.
# A cluster with --other-networks has the number 1, and all others have 0.
choose_networks() { number=$1 net=172.30.$1 pods=10.$((244 + $1)); }
if [ -e "$dir/has-other-networks" ]; then choose_networks 1; else choose_networks 0; fi
export PATH=${dir:+$dir/bin:}$PATH:/usr/sbin:/sbin

fail() {
  echo "${0##*/}: $*" >&2
  exit 1
}

# Repeats a command until it succeeds, for at most three minutes.
retry() {
  local end=$((SECONDS + 180))
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < end)) || fail "timed out waiting for: $*"
    sleep 0.5
  done
}

daemon() { # NAME COMMAND...
  setsid "${@:2}" >>"$dir/log/$1.log" 2>&1 </dev/null &
  echo $! >"$dir/pid/$1"
}

# Restarts a daemon whenever it exits, as systemd would, except while DIR/pid/NAME.stopped exists.
keep_running() { # NAME COMMAND...
  while :; do
    if [ ! -e "$dir/pid/$1.stopped" ]; then
      daemon "$@"
      wait $! || true
    fi
    sleep 0.5
  done
}

# Hides the machine's /run and its name servers. On Ubuntu, /etc/resolv.conf is a link into /run.
mount_own_run() {
  local target
  target=$(realpath -m /etc/resolv.conf)
  mount -t tmpfs tmpfs /run
  echo 'nameserver 127.0.0.1' >/run/own-resolv.conf
  [[ $target != /run/* ]] || install -D /dev/null "$target"
  mount --bind /run/own-resolv.conf "$target"
}

# DIR/pid has the PID of `unshare`, as seen from where it was started. Its child is process 1 of the namespaces.
init_of() {
  local pid
  pid=$(cat "$dir/pid/$1")
  cut -d' ' -f1 "/proc/$pid/task/$pid/children"
}

inside() { nsenter -t "$(init_of "$1")" -m -n -p -u -i -C env -i PATH="$PATH" "${@:2}"; }
nodes() { ls "$dir/nodes"; }
hierarchies() { awk '$3 == "cgroup" || $3 == "cgroup2" { print $2, $3, $4 }' /proc/self/mounts; }
has_cgroup_v2() { [ -e /sys/fs/cgroup/cgroup.controllers ]; }
