apiVersion: v1
kind: ConfigMap
metadata: { name: conf }
data:
  redis.conf: |
    appendonly yes
    protected-mode no
    dir /store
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
          image: redis:7
          args: [redis-server, /run/db/redis.conf]
          volumeMounts:
            - { name: data, mountPath: /store }
            - { name: run, mountPath: /run/db }
          readinessProbe:
            tcpSocket: { port: 6379 }
            periodSeconds: 2
      volumes:
        - name: conf
          configMap: { name: conf }
        - name: run
          emptyDir: {}
      initContainers:
        - name: conf
          image: localhost/busybox:1
          command: [sh, -c, cp /etc/db/redis.conf /run/db]
          volumeMounts:
            - { name: conf, mountPath: /etc/db }
            - { name: run, mountPath: /run/db }
      securityContext: { fsGroup: 999 }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 300Mi }
