apiVersion: v1
kind: ConfigMap
metadata: { name: conf }
data:
  rabbitmq.conf: |
    default_user = app
    default_pass = app
    log.console = true
    disk_free_limit.absolute = 10MB
    raft.wal_max_size_bytes = 8000000
  enabled_plugins: '[].'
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
  podManagementPolicy: Parallel
  template:
    metadata:
      labels: { app: db }
    spec:
      terminationGracePeriodSeconds: 20
      containers:
        - name: server
          image: rabbitmq:3.10
          env:
            - name: POD
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: NS
              valueFrom:
                fieldRef: { fieldPath: metadata.namespace }
            - { name: RABBITMQ_SERVER_START_ARGS, value: -setcookie trial }
            - { name: RABBITMQ_CTL_ERL_ARGS, value: -setcookie trial }
            - { name: RABBITMQ_USE_LONGNAME, value: 'false' }
            - { name: RABBITMQ_NODENAME, value: rabbit@localhost }
          readinessProbe:
            tcpSocket: { port: 5672 }
            periodSeconds: 2
          volumeMounts:
            - { name: data, mountPath: /var/lib/rabbitmq/mnesia }
            - { name: conf, mountPath: /etc/rabbitmq }
      volumes:
        - name: conf
          configMap: { name: conf }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 300Mi }
