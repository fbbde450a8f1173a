apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: pages }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 20Mi } }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: exports }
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
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  rules:
    - host: wiki.example.com
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: web, port: { number: 80 } } }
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
          envFrom:
            - secretRef: { name: key }
          volumeMounts:
            - { name: data, mountPath: /data }
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: pages } }
