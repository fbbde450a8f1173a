apiVersion: v1
kind: ConfigMap
metadata:
  name: db
data:
  members.sh: |
    ordinal=${POD_NAME##*-}
    url() { echo "http://db-$1.db.{{ .Release.Namespace }}.svc.cluster.local:$2"; }
    # Member 0 asks member 1, and every other member asks its predecessor.
    ask() { etcdctl --command-timeout 2s --endpoints "$(url $((ordinal ? ordinal - 1 : 1)) 2379)" "$@"; }
    find_own_id() {
      members=$(ask member list) || return
      id=$(echo "$members" | grep -F "$(url $ordinal 2380)" | cut -d, -f1)
    }
    leave() { find_own_id && { [ -z "$id" ] || ask member remove "$id"; }; }
    # An addition that timed out may have succeeded. The cluster then needs this member to be healthy.
    join() {
      find_own_id || return
      {{- if ne .Values.bug "cannot-rejoin" }}
      # A member that has lost its data may not return under its old ID.
      if echo "$members" | grep -q "^$id, started,"; then ask member remove "$id" && id= || return; fi
      {{- end }}
      [ -n "$id" ] || { ask endpoint health && ask member add "$POD_NAME" --peer-urls "$(url $ordinal 2380)"; }
    }
  start.sh: |
    . /scripts/members.sh
    {{- if not (has .Values.bug (list "keeps-data-after-leaving" "leaves-at-every-stop")) }}
    # etcd never accepts a removed member again, so its old data have to be deleted.
    if [ -e /data/left ]; then
      until leave; do sleep 0.5; done
      rm -rf /data/etcd /data/left
    fi
    {{- end }}
    state=new
    ordinals=$ordinal
    # Member 0 founds the cluster, unless member 1 is already part of one.
    if [ ! -d /data/etcd/member/wal ] && { [ $ordinal != 0 ] || curl -fso /dev/null --max-time 3 "$(url 1 2379)/version"; }; then
      until join && find_own_id && [ -n "$id" ]; do sleep 0.5; done
      state=existing
      ordinals=$(echo "$members" | sed 's|.*//db-\([0-9]*\)[^,]*:2380.*|\1|')
    fi
    cluster=$(for n in $ordinals; do echo "db-$n=$(url $n 2380)"; done | paste -sd,)
    exec etcd --name "$POD_NAME" --data-dir /data/etcd --strict-reconfig-check=false \
      --initial-cluster "$cluster" --initial-cluster-state $state \
      --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls "$(url $ordinal 2380)" \
      --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls "$(url $ordinal 2379)"
  stop.sh: |
    . /scripts/members.sh
    {{- if ne .Values.bug "leaves-at-every-stop" }}
    account=/var/run/secrets/kubernetes.io/serviceaccount
    replicas=$(curl -fsS --max-time 3 --cacert $account/ca.crt -H "Authorization: Bearer $(cat $account/token)" \
      https://kubernetes.default.svc/apis/apps/v1/namespaces/{{ .Release.Namespace }}/statefulsets/db/scale |
      tr -d ' \n' | sed -n 's/.*"spec":{"replicas":\([0-9]*\).*/\1/p')
    [ "${replicas:-0}" -gt 0 ] && [ $ordinal -ge "$replicas" ] || exit 0
    {{- end }}
    touch /data/left
    sync -f /data
    leave
