apiVersion: v1
kind: ConfigMap
metadata: { name: conf }
data: { PUBLIC_URL: 'http://db:8080' }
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
          image: registry.example/shop/files:1
          command: [sh, -c, 'trap "exit 0" TERM; while :; do sleep 3600 & wait $!; done']
          volumeMounts:
            - { name: data, mountPath: /data }
          envFrom:
            - configMapRef: { name: conf }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 300Mi }
