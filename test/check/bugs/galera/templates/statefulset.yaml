apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
spec:
  serviceName: db
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: db }
  template:
    metadata:
      labels: { app: db }
    spec:
      securityContext: { runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534 }
      # Something has to reap the processes of a state transfer, which mariadbd as PID 1 does not.
      shareProcessNamespace: true
      containers:
        - name: mariadb
          image: localhost/mariadb:1
          imagePullPolicy: Never
          command: [sh, /scripts/start.sh]
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: MARIADB_ROOT_PASSWORD, value: only-for-tests }
          ports:
            - { name: mysql, containerPort: 3306 }
          readinessProbe:
            exec:
              command:
                - sh
                - -c
                - mariadb -S /tmp/mysql.sock -u root -e "SHOW STATUS LIKE 'wsrep_local_state_comment'" | grep -q Synced
            periodSeconds: 1
            timeoutSeconds: 5
          # A member that could not apply a write, or whose peers wait for a bootstrap, needs a restart.
          livenessProbe:
            exec:
              command:
                - sh
                - -c
                - '! mariadb -S /tmp/mysql.sock -u root -e "SHOW STATUS" | grep -qE "Inconsistent|non-Primary"'
            periodSeconds: 2
            failureThreshold: 10
            timeoutSeconds: 5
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
