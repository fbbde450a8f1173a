apiVersion: v1
kind: ConfigMap
metadata: { name: conf }
data:
  zoo.cfg: |
    dataDir=/data
    clientPort=2181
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
          image: zookeeper:3.9
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: conf, mountPath: /conf/zoo.cfg, subPath: zoo.cfg }
          readinessProbe:
            tcpSocket: { port: 2181 }
            periodSeconds: 2
      volumes:
        - name: conf
          configMap: { name: conf }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 300Mi }
