apiVersion: v1
kind: Pod
metadata:
  name: {{ include "guestbook.fullname" . }}-test
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  restartPolicy: Never
  containers:
    - name: test
      image: {{ .Values.image.registry }}/library/redis:7
      command:
        - sh
        - -ec
        - |
          wget -qO- http://{{ include "guestbook.fullname" . }}-web:8000/ | grep -x {{ .Values.greeting | quote }}
          redis-cli -h {{ include "guestbook.fullname" . }}-1.{{ include "guestbook.fullname" . }}-headless lrange greetings 0 -1
      env: {{- include "guestbook.password" . | nindent 8 }}
