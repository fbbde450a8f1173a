apiVersion: v1
kind: ConfigMap
metadata: { name: scripts }
data:
  tidy.sh: |
    # The editor leaves a backup of each note.
    find /data -name '*~' -delete
  backup.sh: tar -czf "$1" /data
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: tidy }
spec:
  schedule: '@yearly'
  jobTemplate:
    spec:
      template:
        metadata: { labels: { app: tidy } }
        spec:
          restartPolicy: Never
          containers:
            - name: tidy
              image: host
              command: [sh, /scripts/tidy.sh]
              volumeMounts:
                - { name: data, mountPath: /data }
                - { name: scripts, mountPath: /scripts }
          volumes:
            - { name: data, persistentVolumeClaim: { claimName: files } }
            - { name: scripts, configMap: { name: scripts } }
