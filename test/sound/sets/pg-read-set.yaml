apiVersion: v1
kind: Service
metadata: { name: db }
spec:
  clusterIP: None
  selector: { app: db }
  ports:
    - { port: 5432 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  serviceName: db
  selector:
    matchLabels: { app: db }
  template:
    metadata:
      labels: { app: db }
    spec:
      terminationGracePeriodSeconds: 20
      containers:
        - name: server
          image: postgres:17
          env:
            - { name: POSTGRES_PASSWORD, value: pw }
          volumeMounts:
            - { name: data, mountPath: /var/lib/postgresql/data }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 300Mi }
---
apiVersion: v1
kind: Service
metadata: { name: read }
spec:
  clusterIP: None
  selector: { app: read }
  ports:
    - { port: 5432 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: read }
spec:
  serviceName: read
  selector:
    matchLabels: { app: read }
  template:
    metadata:
      labels: { app: read }
    spec:
      terminationGracePeriodSeconds: 20
      containers:
        - name: server
          image: postgres:17
          env:
            - { name: POSTGRES_PASSWORD, value: pw }
          volumeMounts:
            - { name: data, mountPath: /var/lib/postgresql/data }
          command:
            - bash
            - -c
            - '[ -s $PGDATA/PG_VERSION ] || pg_basebackup -h db -U postgres -D $PGDATA -R; exec docker-entrypoint.sh postgres'
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 300Mi }
