apiVersion: v1
kind: Service
metadata: { name: read }
spec:
  clusterIP: None
  selector: { app: read }
  ports: [{ port: 5432 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: read }
spec:
  serviceName: read
  selector: { matchLabels: { app: read } }
  template:
    metadata: { labels: { app: read } }
    spec:
      securityContext: { runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534 }
      containers:
        - name: postgres
          image: postgres:17
          command:
            - sh
            - -ec
            - |
              PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -1):$PATH
              if [ ! -s $PGDATA/PG_VERSION ]; then
                until pg_basebackup -h db -U postgres -D $PGDATA -R -c fast --no-sync; do sleep 1; done
              fi
              chmod 700 $PGDATA
              exec postgres -k /tmp -h 0.0.0.0 -c wal_keep_size=16MB -c shared_buffers=16MB
          env:
            - { name: PGDATA, value: /data/pg }
          readinessProbe:
            exec: { command: [pg_isready, -h, 127.0.0.1, -U, postgres] }
            periodSeconds: 1
            timeoutSeconds: 10
          volumeMounts:
            - { name: data, mountPath: /data }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 200Mi } }
