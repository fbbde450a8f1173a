apiVersion: v1
kind: Secret
metadata:
  name: notes
stringData: { APP_KEY: hidden }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: files }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 20Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ port: 80 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: web
          image: host
          command: [sh, -c, "trap 'exit 0' TERM; while :; do sleep 3600 & wait; done"]
          env:
            - { name: TITLE, value: {{ .Values.title | quote }} }
            - { name: REDIS_HOST, value: cache }
          envFrom:
            - secretRef: { name: notes }
          volumeMounts:
            - { name: data, mountPath: /data }
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: files } }
