#!/bin/bash
# Runs real Kubernetes on this machine: etcd, the API server, the controller manager, the scheduler, CoreDNS, and
# nodes with a kubelet, containerd and kube-proxy. It needs root.
# With cgroup v2, only one node without a control plane has been tried.
#
#   cluster.sh up DIR [--nodes N] [--without-snapshots] [--other-networks]
#                                         start a cluster (2 nodes) and print its KUBECONFIG
#   cluster.sh down DIR                   stop the cluster and remove DIR
#   cluster.sh image DIR NAME...          build test images and load them on every node (see images.sh)
#   cluster.sh load DIR ARCHIVE           load an OCI or Docker image archive on every node
#   cluster.sh cut DIR NODE               disconnect a node (node-1, node-2, ...) from the network
#   cluster.sh heal DIR NODE              connect it again
#   cluster.sh stop-kubelet DIR NODE      stop a node's kubelet; its containers keep running
#   cluster.sh start-kubelet DIR NODE     start the kubelet again
#   cluster.sh power-off DIR NODE         stop a node's kubelet and kill its containers; start-kubelet ends that
#   cluster.sh stop-apiserver DIR         kill the API server; everything else keeps running
#   cluster.sh start-apiserver DIR        start the API server again
#   cluster.sh run DIR NODE COMMAND...    run a command on a node, or on `control`
#   cluster.sh volumes DIR                print where this machine can read the provisioned volumes
#   cluster.sh argo-cd DIR                start Argo CD (see ../third-party/argo-cd/argo-cd.sh); its repositories must be below DIR
#   cluster.sh addon-drivers DIR          start the CSI drivers that refuse a second mount, or a read-only one
#   cluster.sh forward DIR PORT           let pods reach an API server on this machine's 127.0.0.1:PORT; prints its URL
#   cluster.sh peer DIR OTHER             route between the networks of DIR and of OTHER, which has --other-networks
#
# DIR must not exist yet and must not be below /run or /var. The logs are in DIR/log.
#
# It needs kubectl, Node.js, `npm ci` in this checkout, and Debian's packages containerd runc
# containernetworking-plugins conntrack iptables iproute2 busybox-static catatonit socat tini jq openssl xfsprogs.
# K8S_BIN is the folder with conda-forge's kubernetes-server, kubernetes-node, etcd and coredns; without it,
# micromamba installs them into the cache. APISERVER_FLAGS and MANAGER_FLAGS add options to those programs.
#
# Everything runs in its own network, mount and PID namespaces, which have no route and no name server outside.
# Only the API server is forwarded to this machine's loopback address. Images are never pulled.
#
# Storage classes (all enforce the size and can grow in use):
#   cloud    the default: a CSI disk that is attached to one node at a time, ReadWriteOnce only, with snapshots
#   local    a volume that stays on its node, without snapshots
#   shared   a volume that all nodes can mount at once, without snapshots
set -euo pipefail
[ $# -ge 2 ] || { sed -n '2,/^set/s/^# \?//p' "$0" >&2; exit 2; }
verb=$1 dir=$(realpath -m "$2")
shift 2
source "$(dirname "$(realpath "$0")")/shell-library.sh"
export KUBECONFIG=$dir/kubeconfig

# Runs a command on a node or on `control`. The nodes' PID namespaces are nested in that of the control plane.
run() {
  local node=$1
  shift
  if [ "$node" = control ]; then inside control "$@"; else inside control "$here/node.sh" enter "$dir" "$node" "$@"; fi
}

certificate() { # NAME SUBJECT [OPTIONS OF openssl req]
  openssl req -x509 -newkey rsa:2048 -nodes -days 30 -keyout "$dir/$1.key" -out "$dir/$1.crt" -subj "$2" "${@:3}" 2>/dev/null
}

account() { # FILE USER GROUP [SERVER]
  local token
  token=$(openssl rand -hex 16)
  echo "$token,$2,$2,$3" >>"$dir/tokens.csv"
  jq -n --arg token "$token" --arg server "${4:-https://$net.1:6443}" --rawfile ca "$dir/ca.crt" '{
    apiVersion: "v1", kind: "Config", "current-context": "real", users: [{ name: "real", user: { $token } }],
    clusters: [{ name: "real", cluster: { $server, "certificate-authority-data": ($ca | @base64) } }],
    contexts: [{ name: "real", context: { cluster: "real", user: "real" } }] }' >"$dir/$1"
}

create_credentials() { # PORT
  local name
  certificate ca /CN=real-cluster
  certificate api /O=system:masters/CN=apiserver -CA "$dir/ca.crt" -CAkey "$dir/ca.key" -addext basicConstraints=CA:FALSE \
    -addext "subjectAltName=IP:127.0.0.1,IP:$net.1,IP:10.96.0.1,DNS:kubernetes,DNS:kubernetes.default,DNS:kubernetes.default.svc"
  openssl genrsa -out "$dir/accounts.key" 2048 2>/dev/null
  account kubeconfig admin system:masters "https://127.0.0.1:$1"
  account admin.conf admin system:masters
  for name in kube-controller-manager kube-scheduler kube-proxy; do account $name.conf system:$name real-cluster; done
  for name in $(nodes); do account "nodes/$name/kubelet.conf" "system:node:$name" system:nodes; done
}

# A cgroup can pass on only what its parent does, and systemd enables only the controllers that some unit uses.
delegate_down_to() { # CGROUP
  [ "$1" = /sys/fs/cgroup ] || delegate_down_to "${1%/*}"
  echo '+cpu +cpuset +memory +pids' >"$1/cgroup.subtree_control" ||
    fail "the cgroup $1 cannot delegate the controllers cpu, cpuset, memory and pids"
}

# Prints the cluster's cgroup in each hierarchy. With v1 it is a child of the caller's. With v2 a cgroup that has
# processes cannot pass controllers on, so it is a child of the nearest ancestor that does.
choose_cgroups() { # NAME
  local at type options own
  if has_cgroup_v2; then
    own=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)
    own=${own%/}
    until grep -qw memory "$own/cgroup.subtree_control" || [ "$own" = /sys/fs/cgroup ]; do own=${own%/*}; done
    delegate_down_to "$own"
    echo "$own/$1"
    return
  fi
  while read -r at type options; do
    own=$(awk -F: -v have=",$options," -v type="$type" \
      '(type == "cgroup2" ? $2 == "" : $2 != "" && index(have, "," $2 ",")) { print $3 }' /proc/self/cgroup)
    echo "$at${own%/}/$1"
  done < <(hierarchies)
}

find_programs() {
  local program
  [ "$(id -u)" = 0 ] || fail 'the cluster needs root'
  for program in kubectl node containerd runc conntrack iptables ip busybox catatonit socat tini jq openssl mkfs.xfs \
    hardlink /usr/lib/cni/ptp; do
    command -v "$program" >/dev/null || fail "$program is not installed; the top of $0 lists the packages"
  done
  if [ -z "${K8S_BIN:-}" ]; then
    K8S_BIN=$cache/kubernetes-1.34/bin
    [ -x "$K8S_BIN/kubelet" ] || micromamba create --quiet --yes --prefix "${K8S_BIN%/bin}" --channel conda-forge \
      kubernetes-server=1.34 kubernetes-node=1.34 etcd coredns >&2
  fi
  for program in etcd kube-apiserver kubelet coredns; do [ -x "$K8S_BIN/$program" ] || fail "$K8S_BIN has no $program"; done
}

up() {
  local count=2 snapshots=true has_other_networks=false n port
  while [ $# -gt 0 ]; do
    case $1 in
      --nodes) count=${2:-}; shift ;;
      --without-snapshots) snapshots=false ;;
      --other-networks) has_other_networks=true ;;
      *) fail "unknown option $1" ;;
    esac
    shift
  done
  [[ $count =~ ^[1-9]$ ]] || fail '--nodes takes a number from 1 to 9'
  [[ $dir != /run/* && $dir != /var/* ]] || fail 'the directory must not be below /run or /var'
  [ ! -e "$dir" ] || fail "$dir exists already"
  find_programs
  mkdir -p "$dir"/{log,pid,nodes,disks,volumes}
  chmod 700 "$dir"
  touch "$dir"/{is-real-cluster,cgroups}
  if $has_other_networks; then touch "$dir/has-other-networks" && choose_networks 1; fi
  trap 'tail -n 5 "$dir"/log/* | cut -c1-250 >&2; down' EXIT
  ln -s "$(realpath "$K8S_BIN")" "$dir/bin"
  for n in $(seq "$count"); do mkdir "$dir/nodes/node-$n"; done
  port=$(node -e 'const s = net.createServer().listen(0, "127.0.0.1", () => { console.log(String(s.address().port)); s.close(); })')
  create_credentials "$port"
  choose_cgroups "real-cluster-$port" >"$dir/cgroups"
  node "$here/storage/bundle.mjs" "$dir"
  ln -s "$here/../../node_modules" "$dir/node_modules"

  daemon control env -i PATH="$PATH" APISERVER_FLAGS="${APISERVER_FLAGS:-}" MANAGER_FLAGS="${MANAGER_FLAGS:-}" \
    SNAPSHOTS=$snapshots unshare --fork --kill-child --pid --mount-proc --net --uts --ipc tini -- "$here/control-plane.sh" "$dir"
  daemon forwarder socat "TCP-LISTEN:$port,bind=127.0.0.1,fork,reuseaddr,nodelay,backlog=128" "UNIX-CONNECT:$dir/api.sock"
  retry kubectl get --raw /readyz
  for n in $(nodes); do retry kubectl wait --for=condition=Ready "node/$n"; done
  image pause busybox
  for n in $(nodes); do retry kubectl wait --for='jsonpath={.spec.drivers[0].name}' "csinode/$n"; done
  retry kubectl get storageclass cloud
  retry kubectl get serviceaccount default
  trap - EXIT
  echo "export KUBECONFIG=$KUBECONFIG"
}

layers_of() { run "$1" ctr -n k8s.io snapshots ls | awk '$NF == "Committed" { print $1 }' | sort; }

# Prints where this machine has the files of an unpacked layer. containerd removes the unused view by itself.
folder_of() { # NODE LAYER
  run "$1" ctr -n k8s.io snapshots view --mounts "view-$2" "$2" | grep -o '/var/lib/[^":]*/fs' | sed -n "1s|^/var|$dir/nodes/$1|p"
}

# Each node stores an image twice, packed and unpacked. Nothing writes to either, so the nodes share them as hard links.
# Otherwise the nodes of a stage of the gate would fill the disk of a runner.
load() (
  exec 9>"$dir/load.lock" && flock 9
  shared=()
  for node in $(nodes); do
    known=$(layers_of "$node")
    run "$node" ctr -n k8s.io images import - <"$1" >/dev/null
    shared+=("$dir/nodes/$node/lib/containerd/io.containerd.content.v1.content/blobs")
    for layer in $(layers_of "$node" | comm -13 <(echo "$known") -); do shared+=("$(folder_of "$node" "$layer")"); done
    hardlink --quiet --method memcmp --respect-name --ignore-time --minimum-size 64K "${shared[@]}"
  done
)

image() {
  local name archive
  for name in "$@"; do
    archive=$("$here/images.sh" "$name")
    load "$archive"
  done
}

# The certificate of an API server has the address of the Service `kubernetes`, so the control plane answers there.
forward() { # PORT
  local socket=$dir/forward-$1.sock
  if [ ! -e "$socket" ]; then
    daemon "forwarder-$1" socat "UNIX-LISTEN:$socket,fork,backlog=128" "TCP:127.0.0.1:$1,nodelay"
    run control ip addr replace 10.96.0.1/32 dev lan
    run control setsid --fork socat "TCP-LISTEN:$1,bind=10.96.0.1,fork,backlog=128,nodelay" "UNIX-CONNECT:$socket" \
      >>"$dir/log/forwarder-$1.log" 2>&1 </dev/null
  fi
  echo "https://10.96.0.1:$1"
}

# A cable joins the two control planes, which act as the routers. Nothing of it is in this machine's network.
peer() { # OTHER
  local other
  other=$(realpath "$1")
  [ "$number" = 0 ] && [ -e "$other/has-other-networks" ] || fail 'only the second cluster must have --other-networks'
  ip link add peer netns "$(init_of control)" type veth peer name peer netns "$(dir=$other init_of control)"
  route_to_peer
  (dir=$other && choose_networks 1 && route_to_peer)
}

route_to_peer() {
  local node range theirs=$((1 - number))
  run control sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward' # of its network namespace only
  run control ip addr add "172.30.9.$((number + 1))/24" dev peer
  run control ip link set peer up
  for range in "172.30.$theirs.0/24" "10.$((244 + theirs)).0.0/16"; do
    run control ip route replace "$range" via "172.30.9.$((theirs + 1))"
    for node in $(nodes); do run "$node" ip route replace "$range" via "$net.1"; done
  done
}

power-off() { # NODE
  local task
  run "$1" "$here/node.sh" stop-kubelet "$dir" "$1"
  for task in $(run "$1" ctr -n k8s.io tasks list -q); do run "$1" ctr -n k8s.io tasks kill -s KILL "$task" 2>/dev/null || true; done
}

argo-cd() {
  local log=$dir/log/argo-cd.log
  [ -e "$log" ] || run control env KUBECONFIG="$dir/admin.conf" setsid --fork "$here/../third-party/argo-cd/argo-cd.sh" "$dir/argo-cd" >"$log" 2>&1 </dev/null
  retry grep -q . "$log"
  grep -qx ready "$log" || fail "Argo CD did not start: $(cat "$log")"
}

addon-drivers() {
  local node log
  for node in $(nodes); do
    log=$dir/log/$node-addon-drivers.log
    [ -e "$log" ] || run "$node" setsid --fork node "$dir/csi-node-plugin.mjs" "$dir" "$node" addons >"$log" 2>&1 </dev/null
  done
  for node in $(nodes); do retry kubectl wait --for='jsonpath={.spec.drivers[2].name}' "csinode/$node"; done
}

stop-apiserver() {
  [ ! -e "$dir/pid/apiserver.stopped" ] || return 0
  touch "$dir/pid/apiserver.stopped"
  run control sh -c 'kill -KILL "$0"' "$(cat "$dir/pid/apiserver")"
}

down() {
  local file pid group
  for file in "$dir"/pid/{forwarder*,control}; do
    # The PID may belong to another program by now.
    pid=$(cat "$file" 2>/dev/null) && grep -qaF "$dir" "/proc/$pid/cmdline" 2>/dev/null && kill -KILL -- "-$pid" || true
  done
  while read -r group; do [ ! -d "$group" ] || retry find "$group" -depth -type d -delete; done <"$dir/cgroups"
  rm -rf --one-file-system "$dir"
}

[ "$verb" = up ] || [ -e "$dir/is-real-cluster" ] || fail "there is no cluster in $dir"
case $verb in
  cut | heal | stop-kubelet | start-kubelet | power-off) [ -n "${1:-}" ] && [ -d "$dir/nodes/$1" ] || fail "$verb needs one of: $(nodes | xargs)" ;;
esac
case $verb in
  up | down | load | image | run | forward | peer | power-off | argo-cd | addon-drivers | stop-apiserver) "$verb" "$@" ;;
  volumes) echo "/proc/$(init_of control)/root$dir/volumes" ;;
  cut) run control ip link set "$1" nomaster ;;
  heal) run control ip link set "$1" master lan ;;
  stop-kubelet) run "$1" "$here/node.sh" stop-kubelet "$dir" "$1" ;;
  start-kubelet) rm -f "$dir/pid/$1-kubelet.stopped" ;;
  start-apiserver) rm -f "$dir/pid/apiserver.stopped" ;;
  *) fail "unknown command $verb" ;;
esac
