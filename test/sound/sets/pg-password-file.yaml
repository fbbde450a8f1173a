apiVersion: v1
kind: Secret
metadata: { name: db }
stringData: { password: pw, token: t }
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
  replicas: 1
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
            - { name: PGDATA, value: /pg/d }
            - { name: POSTGRES_PASSWORD_FILE, value: /run/db/password }
          volumeMounts:
            - { name: data, mountPath: /pg }
            - { name: login, mountPath: /run/db }
          readinessProbe:
            exec:
              command: [pg_isready, -h, 127.0.0.1]
            periodSeconds: 2
            timeoutSeconds: 10
      volumes:
        - { name: login, secret: { secretName: db } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 300Mi }
