apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: db }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 200Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: db }
spec:
  selector: { app: db }
  ports: [{ port: 5432 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: db }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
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
                initdb --no-sync --wal-segsize 1 --username postgres --auth trust
                echo 'host replication all all trust' >>$PGDATA/pg_hba.conf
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
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: db } }
