apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "guestbook.fullname" . }}-web
  labels: {{- include "guestbook.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.web.replicaCount }}
  selector:
    matchLabels:
      {{- include "guestbook.selectorLabels" . | nindent 6 }}
      app.kubernetes.io/component: web
  template:
    metadata:
      annotations:
        checksum/config: {{ include (print $.Template.BasePath "/configmap.yaml") . | sha256sum }}
      labels:
        {{- include "guestbook.labels" . | nindent 8 }}
        app.kubernetes.io/component: web
    spec:
      initContainers:
        - name: wait-for-redis
          image: {{ .Values.image.registry }}/library/redis:7
          command: [sh, -c, 'until redis-cli -h {{ include "guestbook.fullname" . }}-primary -p 16379 ping; do sleep 1; done']
          env: {{- include "guestbook.password" . | nindent 12 }}
      containers:
        - name: nginx
          image: {{ .Values.image.registry }}/library/nginx:1
          ports:
            - name: http
              containerPort: 80
          readinessProbe:
            httpGet:
              path: /
              port: http
            periodSeconds: 1
          volumeMounts:
            - name: page
              mountPath: /usr/share/nginx/html/index.html
              subPath: index.html
      volumes:
        - name: page
          configMap:
            name: {{ include "guestbook.fullname" . }}
