apiVersion: v1
kind: Service
metadata: { name: cache }
spec:
  clusterIP: None
  selector: { app: cache }
  ports: [{ port: 6379 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: cache }
spec:
  serviceName: cache
  selector: { matchLabels: { app: cache } }
  template:
    metadata: { labels: { app: cache } }
    spec:
      containers:
        - name: redis
          image: redis:7
          command: [redis-server, --dir, /data, --save, '3600 1']
          readinessProbe: { exec: { command: [redis-cli, ping] }, periodSeconds: 1, timeoutSeconds: 10 }
          volumeMounts:
            - { name: data, mountPath: /data }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 20Mi } }
