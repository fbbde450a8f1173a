apiVersion: v1
kind: ConfigMap
metadata: { name: conf }
data:
  hba: |
    local all all trust
    host all all all trust
    host replication all all trust
---
apiVersion: v1
kind: Service
metadata: { name: db }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: db }
  ports:
    - { port: 1 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  serviceName: db
  replicas: 2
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
            - { name: PGDATA, value: /var/lib/postgresql/data/pgdata }
          volumeMounts:
            - { name: data, mountPath: /var/lib/postgresql/data }
            - { name: conf, mountPath: /etc/db }
          readinessProbe:
            exec:
              command: [pg_isready, -h, 127.0.0.1]
            periodSeconds: 2
            timeoutSeconds: 10
          command: [
              bash,
              -c,
              'if [ $HOSTNAME != db-0 ] && [ ! -s $PGDATA/PG_VERSION ]; then until pg_basebackup -h db-0.db -U postgres -D $PGDATA -R -c fast; do sleep
              1; done; fi; exec docker-entrypoint.sh postgres -c hba_file=/etc/db/hba',
            ]
      volumes:
        - name: conf
          configMap: { name: conf }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 300Mi }
