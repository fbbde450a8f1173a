#!/bin/bash
# Runs in the namespaces of the control plane (see cluster.sh): starts its programs, then the nodes.
set -euo pipefail
dir=$1
source "$(dirname "$0")/shell-library.sh"

mount_own_run
# Volumes are mounted here and propagate to the nodes.
mount -t tmpfs tmpfs "$dir/volumes"
mount --make-shared "$dir/volumes"
hostname control
ip link set lo up
ip link add lan type bridge
ip addr add $net.1/24 dev lan
ip link set lan up

daemon etcd etcd --data-dir "$dir/etcd" --unsafe-no-fsync \
  --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379 \
  --listen-peer-urls http://127.0.0.1:2380 --initial-advertise-peer-urls http://127.0.0.1:2380 \
  --initial-cluster default=http://127.0.0.1:2380
# MutatingAdmissionPolicy injects the sidecar of the meshed profile.
apiserver=(kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $net.1 --allow-privileged
  --tls-cert-file "$dir/api.crt" --tls-private-key-file "$dir/api.key" --client-ca-file "$dir/ca.crt"
  --kubelet-client-certificate "$dir/api.crt" --kubelet-client-key "$dir/api.key" --kubelet-preferred-address-types InternalIP
  --token-auth-file "$dir/tokens.csv" --authorization-mode Node,RBAC --enable-admission-plugins NodeRestriction
  --service-account-key-file "$dir/accounts.key" --service-account-signing-key-file "$dir/accounts.key"
  --service-account-issuer https://kubernetes.default.svc --service-cluster-ip-range 10.96.0.0/16
  --feature-gates MutatingAdmissionPolicy=true --runtime-config admissionregistration.k8s.io/v1beta1=true $APISERVER_FLAGS)
keep_running apiserver "${apiserver[@]}" &
daemon socket socat "UNIX-LISTEN:$dir/api.sock,fork,backlog=128" TCP:127.0.0.1:6443,nodelay
retry kubectl get --raw /readyz --kubeconfig "$dir/admin.conf" --cache-dir /run/kubectl

daemon manager kube-controller-manager --kubeconfig "$dir/kube-controller-manager.conf" --leader-elect=false --secure-port 0 \
  --use-service-account-credentials --service-account-private-key-file "$dir/accounts.key" --root-ca-file "$dir/ca.crt" \
  --flex-volume-plugin-dir /run/flex $MANAGER_FLAGS
daemon scheduler kube-scheduler --kubeconfig "$dir/kube-scheduler.conf" --leader-elect=false --secure-port 0
daemon storage node "$dir/storage-controller.mjs" "$dir" "$SNAPSHOTS"
cat >"$dir/Corefile" <<CONF
cluster.local in-addr.arpa {
  bind $net.1
  kubernetes {
    kubeconfig $dir/admin.conf real
    pods insecure
  }
}
. {
  bind $net.1
  template ANY ANY {
    rcode NXDOMAIN
  }
}
CONF
daemon coredns coredns -conf "$dir/Corefile"

for node in $(nodes); do
  n=${node#node-}
  daemon "$node" "$here/node.sh" create "$dir" "$node"
  retry test -e "$dir/nodes/$node/unshared"
  ip link add "$node" type veth peer name eth0 netns "$(init_of "$node")"
  ip link set "$node" master lan up
  ip route add "$pods.$n.0/24" via "$net.1$n"
done
exec sleep infinity
