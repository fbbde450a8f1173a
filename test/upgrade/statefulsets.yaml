# A StatefulSet for record.sh. Its command has characters that Go and JavaScript encode differently.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: classic }
spec:
  replicas: 2
  serviceName: classic
  selector: { matchLabels: { app: classic } }
  template:
    metadata: { labels: { app: classic } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: main
          image: localhost/busybox:1
          command: [sh, -c, 'date >/data/started && sleep 1d']
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: local
        resources: { requests: { storage: 10Mi } }
