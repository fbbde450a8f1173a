apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
spec:
  serviceName: db
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: db }
  template:
    metadata:
      labels: { app: db }
    spec:
      containers:
        - name: redis
          image: localhost/redis:1
          imagePullPolicy: Never
          command:
            - sh
            - -c
            - |
              cd /srv/redis/data
              ordinal=${POD_NAME##*-}
              is_up() { redis-cli cluster info | grep -q '^cluster_slots_ok:16384'; }
              meet_peers() {
                for n in 0 1 2; do
                  address=$(timeout 2 redis-cli -h db-$n.db client info | sed -n 's/.* laddr=\([^:]*\):.*/\1/p')
                  [ -z "$address" ] || redis-cli cluster meet "$address" 6379 >/dev/null
                done
              }
              (
                until redis-cli ping | grep -qx PONG; do sleep 0.2; done
                if [ ! -e formed ]; then
                  redis-cli cluster addslotsrange $((ordinal * 16384 / 3)) $(((ordinal + 1) * 16384 / 3 - 1))
                  until is_up; do meet_peers; sleep 0.5; done
                  touch formed
                  sync -f .
                fi
                {{- if ne .Values.bug "old-addresses" }}
                # nodes.conf has IP addresses. If all pods get new ones at once, no member finds another.
                while sleep 1; do is_up || meet_peers; done
                {{- end }}
              ) &
              exec redis-server --protected-mode no --save '' --appendonly yes --appendfsync always \
                --cluster-enabled yes --cluster-node-timeout 2000 --cluster-require-full-coverage no \
                --cluster-announce-ip "$POD_IP"
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
          ports:
            - { name: redis, containerPort: 6379 }
          readinessProbe:
            exec: { command: [sh, -c, 'test -e /srv/redis/data/formed && redis-cli ping | grep -qx PONG'] }
            periodSeconds: 1
            timeoutSeconds: 5
          volumeMounts:
            - { name: data, mountPath: /srv/redis/data }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 64Mi } }
