# The Sentinel watches over the Redis behind the Service `cache`, and not over this one.
apiVersion: v1
kind: ConfigMap
metadata: { name: watch }
data:
  PRIMARY_HOST: cache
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
          args: [--appendonly, 'yes']
          volumeMounts:
            - { name: data, mountPath: /data }
          readinessProbe:
            tcpSocket: { port: 6379 }
            periodSeconds: 2
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 300Mi }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: watch }
spec:
  selector:
    matchLabels: { app: watch }
  template:
    metadata:
      labels: { app: watch }
    spec:
      containers:
        - name: sentinel
          image: redis:7
          envFrom:
            - configMapRef: { name: watch }
          command:
            - sh
            - -c
            - echo "sentinel monitor main $PRIMARY_HOST 6379 1" >/tmp/s.conf; exec redis-sentinel /tmp/s.conf
