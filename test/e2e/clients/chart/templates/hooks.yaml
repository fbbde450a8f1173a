apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "guestbook.fullname" . }}-check
  labels: {{- include "guestbook.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: '-5'
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 1
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: check
          image: {{ .Values.image.registry }}/library/redis:7
          command: [redis-server, --version]
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "guestbook.fullname" . }}-seed
  labels: {{- include "guestbook.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  template:
    spec:
      restartPolicy: OnFailure
      containers:
        - name: seed
          image: {{ .Values.image.registry }}/library/redis:7
          command: [redis-cli, -h, '{{ include "guestbook.fullname" . }}-primary', -p, '16379', rpush, greetings, {{ .Values.greeting | quote }}]
          env: {{- include "guestbook.password" . | nindent 12 }}
