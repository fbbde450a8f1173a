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
          image: mongo:8.0
          args:
            [
              mongod,
              --wiredTigerCacheSizeGB,
              '0.25',
              --configsvr,
              --replSet,
              cfg,
              --port,
              '27017',
              --dbpath,
              /data/configdb,
            ]
          volumeMounts:
            - { name: data, mountPath: /data/configdb }
          readinessProbe:
            tcpSocket: { port: 27017 }
            periodSeconds: 2
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 1Gi }
