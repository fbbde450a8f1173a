apiVersion: v1
kind: Service
metadata:
  name: {{ include "guestbook.fullname" . }}-headless
  labels: {{- include "guestbook.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  ports:
    - name: redis
      port: 6379
      targetPort: redis
  selector:
    {{- include "guestbook.selectorLabels" . | nindent 4 }}
    app.kubernetes.io/component: redis
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "guestbook.fullname" . }}-primary
  labels: {{- include "guestbook.labels" . | nindent 4 }}
spec:
  ports:
    - name: redis
      port: 16379
      targetPort: redis
  selector:
    {{- include "guestbook.selectorLabels" . | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ include "guestbook.fullname" . }}-0
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "guestbook.fullname" . }}-web
  labels: {{- include "guestbook.labels" . | nindent 4 }}
spec:
  type: ClusterIP
  ports:
    - name: http
      port: 8000
      targetPort: http
  selector:
    {{- include "guestbook.selectorLabels" . | nindent 4 }}
    app.kubernetes.io/component: web
