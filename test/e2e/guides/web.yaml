# The web server of the guides: one member with a page on its volume.
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  clusterIP: None
  selector: { app: web }
  ports: [{ port: 80 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: web }
spec:
  serviceName: web
  replicas: 1
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: web
          image: host
          command: [sh, -c]
          args:
            - |
              [ -e /data/index.html ] || echo hello >/data/index.html
              trap 'exit 0' TERM
              while :; do sleep 3600 & wait; done
          readinessProbe:
            exec: { command: [test, -s, /data/index.html] }
            periodSeconds: 1
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
