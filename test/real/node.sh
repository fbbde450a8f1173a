#!/bin/bash
# One node of the real cluster (see cluster.sh): node.sh COMMAND DIR NODE.
set -euo pipefail
verb=$1 dir=$2 node=$3
shift 3
source "$(dirname "$0")/shell-library.sh"
n=${node#node-} home=$dir/nodes/$node

delegate_controllers() { sed 's/[^ ]\+/+&/g' "$1/cgroup.controllers" >"$1/cgroup.subtree_control"; }

# Moves into the node's cgroups, which become the root of what it sees, and into new namespaces.
create() {
  local cluster group
  while read -r cluster; do
    for group in "$cluster" "$cluster/$node"; do
      mkdir -p "$group"
      if ! has_cgroup_v2 && [ -e "$group/cpuset.mems" ]; then
        cat "$group/../cpuset.cpus" >"$group/cpuset.cpus"
        cat "$group/../cpuset.mems" >"$group/cpuset.mems"
      fi
    done
    # By default, all nodes together would get as much CPU time as one process.
    if has_cgroup_v2; then
      delegate_controllers "$cluster"
      echo 600 >"$cluster/cpu.weight"
    elif [ -e "$cluster/cpu.shares" ]; then
      echo 6144 >"$cluster/cpu.shares"
    fi
    echo $$ >"$cluster/$node/cgroup.procs"
  done <"$dir/cgroups"
  if has_cgroup_v2; then
    # Only a cgroup without processes can delegate, so this process moves to a leaf once the namespace has its root.
    exec unshare --cgroup "$0" leave-root "$dir" "$node"
  fi
  unshare_and_boot --cgroup
}

leave_root() {
  local group
  group=$(cat "$dir/cgroups")/$node
  mkdir "$group/system"
  echo $$ >"$group/system/cgroup.procs"
  delegate_controllers "$group"
  unshare_and_boot
}

unshare_and_boot() {
  exec unshare --fork --kill-child --pid --mount-proc --propagation slave --net --uts --ipc "$@" tini -- "$0" boot "$dir" "$node"
}

mount_file_systems() {
  local mounted at type options file
  mounted=$(hierarchies)
  umount -R /sys
  mount -t sysfs sysfs /sys
  grep -q '^/sys/fs/cgroup cgroup2' <<<"$mounted" || mount -t tmpfs tmpfs /sys/fs/cgroup
  while read -r at type options; do
    mkdir -p "$at"
    mount -t "$type" -o "$options" "$type" "$at"
  done <<<"$mounted"
  mkdir -p "$home"/{lib,log,cni,sysctl}
  mount --bind "$home/lib" /var/lib
  mount --bind "$home/log" /var/log
  mount_own_run
  # The kubelet would set these for the whole machine, so it gets copies.
  for file in vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops kernel/keys/root_maxkeys kernel/keys/root_maxbytes; do
    cat "/proc/sys/$file" >"$home/sysctl/${file##*/}"
    mount --bind "$home/sysctl/${file##*/}" "/proc/sys/$file"
  done
  mount --make-rshared /
}

set_up_network() {
  local other
  retry ip link show eth0
  ip link set lo up
  ip addr add "$net.1$n/24" dev eth0
  ip link set eth0 up
  ip route add 10.96.0.0/16 dev eth0
  for other in $(nodes); do [ "$other" = "$node" ] || ip route add "$pods.${other#node-}.0/24" via "$net.1${other#node-}"; done
  echo 1 >/proc/sys/net/ipv4/ip_forward # of this network namespace only
  cat >"$home/cni/10-pods.conflist" <<JSON
{ "cniVersion": "1.0.0", "name": "pods", "plugins": [{ "type": "ptp", "ipam": { "type": "host-local", "subnet": "$pods.$n.0/24",
  "routes": [{ "dst": "10.244.0.0/15" }, { "dst": "10.96.0.0/16" }, { "dst": "172.30.0.0/23" }] } }] }
JSON
}

write_configuration() {
  local registry
  # A missing image of a well-known registry is requested from the node's loopback address, where nothing listens.
  for registry in docker.io registry.k8s.io ghcr.io quay.io gcr.io; do
    mkdir -p "$home/registries/$registry"
    # containerd 1.6 ignores a file without a `host` table.
    printf 'server = "%s"\n[host."%s"]\n' http://127.0.0.1:5000{,} >"$home/registries/$registry/hosts.toml"
  done
  cat >"$home/containerd.toml" <<TOML
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.zfs"]
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/pause:1"
  restrict_oom_score_adj = true # for machines without CAP_SYS_RESOURCE
  disable_apparmor = true
  cni = { bin_dir = "/usr/lib/cni", conf_dir = "$home/cni" }
  registry = { config_path = "$home/registries" }
TOML
  cat >"$home/kubelet.yaml" <<YAML
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: { x509: { clientCAFile: $dir/ca.crt } }
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
clusterDNS: [$net.1]
clusterDomain: cluster.local
resolvConf: ''
volumePluginDir: /run/flex
failSwapOn: false
failCgroupV1: false # the default is true from Kubernetes 1.35 on
oomScoreAdj: 0
maxOpenFiles: $(ulimit -n)
imageGCHighThresholdPercent: 100 # images cannot be pulled again
evictionHard: { memory.available: 100Mi }
nodeStatusUpdateFrequency: 2s # attaching and detaching a disk waits for this
volumeStatsAggPeriod: 5s
YAML
}

boot() {
  hostname "$node"
  touch "$home/unshared"
  mount_file_systems
  set_up_network
  write_configuration
  daemon "$node-containerd" containerd --config "$home/containerd.toml"
  # Without the last option, kube-proxy would resize the machine's conntrack table.
  daemon "$node-proxy" kube-proxy --kubeconfig "$dir/kube-proxy.conf" --cluster-cidr $pods.0.0/16 --oom-score-adj 0 \
    --conntrack-max-per-core 0
  daemon "$node-csi" node "$dir/csi-node-plugin.mjs" "$dir" "$node"
  retry ctr version
  keep_running "$node-kubelet" kubelet --config "$home/kubelet.yaml" --kubeconfig "$home/kubelet.conf" \
    --node-ip "$net.1$n" --node-labels "topology.kubernetes.io/zone=zone-$n"
}

stop_kubelet() {
  local pid
  [ ! -e "$dir/pid/$node-kubelet.stopped" ] || return 0
  touch "$dir/pid/$node-kubelet.stopped"
  pid=$(cat "$dir/pid/$node-kubelet")
  kill "$pid"
  retry test ! -e "/proc/$pid"
}

case $verb in
  enter) inside "$node" "$@" ;;
  create | leave-root | boot | stop-kubelet) "${verb//-/_}" ;;
esac
