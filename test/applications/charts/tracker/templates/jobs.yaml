apiVersion: batch/v1
kind: CronJob
metadata: { name: digest }
spec:
  schedule: '@yearly'
  jobTemplate:
    spec:
      template:
        metadata: { labels: { app: digest } }
        spec:
          restartPolicy: Never
          containers:
            - name: digest
              image: host
              command: [psql, -h, db, -U, postgres, -c, 'select 1']
---
apiVersion: batch/v1
kind: Job
metadata:
  name: migrate
  annotations: { helm.sh/hook: 'post-install,post-upgrade' }
spec:
  template:
    spec:
      restartPolicy: Never
      containers:
        - { name: migrate, image: host, command: ['true'] }
