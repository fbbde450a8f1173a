# The database of the guides: one PostgreSQL, from the programs of Debian.
apiVersion: v1
kind: Secret
metadata: { name: db }
stringData: { password: change-me }
---
apiVersion: v1
kind: Service
metadata: { name: db }
spec:
  clusterIP: None
  selector: { app: db }
  ports: [{ port: 5432 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  serviceName: db
  replicas: 1
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      securityContext: { runAsUser: 65534, fsGroup: 65534, fsGroupChangePolicy: OnRootMismatch }
      containers:
        - name: postgres
          image: host
          command: [sh, -ec]
          args:
            - |
              PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -1):$PATH
              [ -s $PGDATA/PG_VERSION ] || initdb --username postgres --wal-segsize 1 --no-sync
              exec postgres -k /tmp
          env:
            - { name: PGDATA, value: /data/postgresql }
            - { name: PGHOST, value: /tmp }
            - { name: POSTGRES_PASSWORD, valueFrom: { secretKeyRef: { name: db, key: password } } }
          readinessProbe:
            exec: { command: [pg_isready] }
            periodSeconds: 1
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
