apiVersion: v1
kind: Secret
metadata:
  name: tracker
stringData: { APP_KEY: hidden }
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
            - { name: DB_HOST, value: db }
          envFrom:
            - secretRef: { name: tracker }
