apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
spec:
  serviceName: db
  replicas: 3
  {{- if eq .Values.bug "waits-for-peer" }}
  # After a full stop, member 0 is not ready without a quorum, so member 1 is never created.
  podManagementPolicy: OrderedReady
  {{- else }}
  podManagementPolicy: Parallel
  {{- end }}
  selector:
    matchLabels: { app: db }
  template:
    metadata:
      labels: { app: db }
    spec:
      serviceAccountName: db
      containers:
        - name: etcd
          image: localhost/etcd:1
          imagePullPolicy: Never
          command: [sh, /scripts/start.sh]
          lifecycle:
            preStop: { exec: { command: [sh, /scripts/stop.sh] } }
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
          readinessProbe:
            httpGet: { path: /health, port: client }
            periodSeconds: 1
            timeoutSeconds: 3
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: scripts, mountPath: /scripts }
      volumes:
        - { name: scripts, configMap: { name: db } }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 256Mi } }
