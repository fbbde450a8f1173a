# Redis with its append-only file on a PVC. It survives restarts and crashes, but it syncs that file
# only once a second, so `ordinal check` finds that a power failure loses acknowledged writes.
# Change `everysec` to `always` to pass.
apiVersion: v1
kind: Service
metadata:
  name: db
spec:
  clusterIP: None
  selector: { app: db }
  ports: [{ name: redis, port: 6379 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
spec:
  serviceName: db
  selector:
    matchLabels: { app: db }
  template:
    metadata:
      labels: { app: db }
    spec:
      containers:
        - name: redis
          image: redis:7
          command: [redis-server, --dir, /data, --protected-mode, 'no']
          args: [--appendonly, 'yes', --appendfsync, everysec]
          ports: [{ name: redis, containerPort: 6379 }]
          readinessProbe:
            exec: { command: [sh, -c, 'redis-cli ping | grep -qx PONG'] }
            periodSeconds: 1
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
