apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "guestbook.fullname" . }}
  labels: {{- include "guestbook.labels" . | nindent 4 }}
automountServiceAccountToken: false
