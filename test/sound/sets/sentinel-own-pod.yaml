apiVersion: v1
kind: Service
metadata: { name: db }
spec:
  clusterIP: None
  selector: { app: db }
  ports:
    - { port: 6379 }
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
          image: redis:7
          args: [--appendonly, 'yes']
          volumeMounts:
            - { name: data, mountPath: /data }
        - name: sentinel
          image: redis:7
          command:
            - sh
            - -c
            - '[ -s /data/sentinel.conf ] || echo "sentinel monitor main 127.0.0.1 6379 1" >/data/sentinel.conf; exec redis-sentinel /data/sentinel.conf'
          volumeMounts:
            - { name: data, mountPath: /data }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 300Mi }
