# Three etcd members in two linked clusters, named a and b. Apply it in a, which has the majority. A member with an
# empty volume replaces its former self in the etcd cluster, so it can fail over. The example has no TLS and no users.
apiVersion: v1
kind: Service
metadata:
  name: etcd
spec:
  clusterIP: None
  publishNotReadyAddresses: true # members must find each other before they are ready
  selector: { app: etcd }
  ports:
    - { name: client, port: 2379 }
    - { name: peer, port: 2380 }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: etcd
data:
  # The image has a shell, but no other tools. After a failure, the kubelet runs the script again.
  start.sh: |
    set -e
    peer=http://$POD_NAME.etcd:2380
    initial=etcd-0=http://etcd-0.etcd:2380,etcd-1=http://etcd-1.etcd:2380,etcd-2=http://etcd-2.etcd:2380
    state=new
    ctl() { etcdctl --endpoints etcd-0.etcd:2379,etcd-1.etcd:2379,etcd-2.etcd:2379 --command-timeout 3s "$@"; }

    if [ ! -d /data/etcd/member/wal ] && members=$(ctl member list); then
      state=existing initial=$POD_NAME=$peer listed=false
      while IFS=, read -r id _ name url client _; do
        if [ "${url# }" != "$peer" ]; then
          initial=$initial,${name# }=${url# }
        elif [ -z "${client# }" ]; then
          listed=true # it has never run
        else
          ctl member remove "$id" # it has forgotten its votes
        fi
      done <<END
    $members
    END
      $listed || ctl member add "$POD_NAME" --peer-urls "$peer"
    fi

    exec etcd --name "$POD_NAME" --data-dir /data/etcd --initial-cluster "$initial" --initial-cluster-state $state \
      --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls "$peer" \
      --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls "http://$POD_NAME.etcd:2379"
---
apiVersion: apps.ordinal.dev/v1alpha1
kind: OrdinalSet
metadata:
  name: etcd
spec:
  replicas: 3 # the script names the three members
  minAvailable: Majority
  clusters:
    - { context: a, ordinals: '0-1' }
    - { context: b, ordinals: '2' }
  serviceName: etcd
  podManagementPolicy: Parallel # no member is ready without a quorum
  selector:
    matchLabels: { app: etcd }
  template:
    metadata:
      labels: { app: etcd }
    spec:
      enableServiceLinks: false # etcd reads every variable that begins with ETCD_
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: etcd
          image: registry.k8s.io/etcd:3.5.21-0
          command: [sh, /scripts/start.sh]
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
          readinessProbe:
            httpGet: { path: /health, port: client }
            periodSeconds: 2
          resources:
            requests: { cpu: 100m, memory: 128Mi }
            limits: { cpu: 1, memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: scripts, mountPath: /scripts }
      volumes:
        - { name: scripts, configMap: { name: etcd } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
