# Its ACL file has only the hash of the password, so the server cannot be asked.
apiVersion: v1
kind: ConfigMap
metadata: { name: conf }
data:
  users.acl: |
    user default on #2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b ~* &* +@all
---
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
          image: redis:7
          args: [--aclfile, /etc/db/users.acl]
          env:
            - { name: PRETEND, value: locked }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: conf, mountPath: /etc/db }
          readinessProbe:
            tcpSocket: { port: 6379 }
            periodSeconds: 2
      volumes:
        - { name: conf, configMap: { name: conf } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 300Mi }
