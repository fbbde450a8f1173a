apiVersion: v1
kind: ConfigMap
metadata: { name: conf }
data:
  redis.conf: |
    appendonly yes
    protected-mode no
  sentinel.conf: |
    port 26379
    dir /tmp
    sentinel monitor main 127.0.0.1 6379 1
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
          image: valkey/valkey:9
          args: [redis-server, /etc/db/redis.conf]
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: conf, mountPath: /etc/db }
          readinessProbe:
            tcpSocket: { port: 6379 }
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
