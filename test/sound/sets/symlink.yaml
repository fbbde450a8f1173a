apiVersion: v1
kind: Service
metadata: { name: db }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: db }
  ports:
    - { port: 1 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  serviceName: db
  replicas: 1
  selector:
    matchLabels: { app: db }
  template:
    metadata:
      labels: { app: db }
    spec:
      terminationGracePeriodSeconds: 20
      containers:
        - name: server
          image: postgres:17
          env:
            - { name: POSTGRES_PASSWORD, value: pw }
            - { name: PGDATA, value: /srv/pg/data }
          volumeMounts:
            - { name: data, mountPath: /pvc }
            - { name: link, mountPath: /srv }
          readinessProbe:
            exec:
              command: [pg_isready, -h, 127.0.0.1]
            periodSeconds: 2
            timeoutSeconds: 10
      volumes:
        - name: link
          emptyDir: {}
      initContainers:
        - name: link
          image: localhost/busybox:1
          command: [sh, -c, mkdir -p /pvc/pg; chown 999 /pvc/pg; ln -sfn /pvc/pg /srv/pg]
          volumeMounts:
            - { name: data, mountPath: /pvc }
            - { name: link, mountPath: /srv }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 300Mi }
