apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
spec:
  serviceName: db
  replicas: 2
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: db }
  template:
    metadata:
      labels: { app: db }
    spec:
      containers:
        - name: redis
          image: localhost/redis:1
          imagePullPolicy: Never
          command: [sh, /scripts/start.sh]
          {{- if not (has .Values.bug (list "no-hand-over" "wipes-replicas")) }}
          lifecycle:
            preStop: { exec: { command: [sh, /scripts/hand-over.sh] } }
          {{- end }}
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
          ports:
            - { name: redis, containerPort: 6379 }
          readinessProbe:
            exec: { command: [sh, /scripts/ready.sh] }
            periodSeconds: 1
            timeoutSeconds: 5
          volumeMounts:
            - { name: data, mountPath: /srv/redis/data }
            - { name: scripts, mountPath: /scripts }
      volumes:
        - { name: scripts, configMap: { name: db } }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 64Mi } }
