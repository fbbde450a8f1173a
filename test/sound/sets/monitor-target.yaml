apiVersion: v1
kind: ConfigMap
metadata: { name: conf }
data:
  redis.conf: |
    appendonly yes
    protected-mode no
  targets.yml: |
    - targets: ['db-0.db:9121', 'db-1.db:9121']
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
          image: redis:7
          args: [/etc/db/redis.conf]
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: conf, mountPath: /etc/db }
          readinessProbe:
            tcpSocket: { port: 6379 }
            periodSeconds: 2
          command: [redis-server]
      volumes:
        - name: conf
          configMap: { name: conf }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 300Mi }
