apiVersion: v1
kind: Secret
metadata:
  name: key
  annotations: { helm.sh/hook: pre-install }
stringData: { APP_KEY: hidden }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: set-up
  annotations: { helm.sh/hook: 'post-install' }
spec:
  template:
    spec:
      restartPolicy: Never
      containers:
        - { name: set-up, image: host, command: ['true'] }
