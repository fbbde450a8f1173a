apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
spec:
  serviceName: db
  replicas: 1
  selector:
    matchLabels: { app: db }
  template:
    metadata:
      labels: { app: db }
    spec:
      securityContext: { runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534 }
      containers:
        - name: postgres
          image: ghcr.io/zalando/spilo-17:4.0-p3
          imagePullPolicy: Never
          command:
            - bash
            - -ec
            - |
              PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -1):$PATH
              if [ ! -d "$PGDATA" ]; then
                rm -rf /data/new
                initdb -D /data/new -U postgres --pwfile <(echo "$POSTGRES_PASSWORD") --no-sync
                echo 'host all all all scram-sha-256' >>/data/new/pg_hba.conf
                mv /data/new "$PGDATA"
                sync -f /data
              fi
              {{- if ne .Values.bug "fsgroup-permissions" }}
              # fsGroup makes the directory group-writable at every mount, which PostgreSQL refuses.
              chmod 700 "$PGDATA"
              {{- end }}
              exec postgres -h '*' -k /tmp
          env:
            - { name: PGDATA, value: /data/postgres }
            - { name: POSTGRES_PASSWORD, valueFrom: { secretKeyRef: { name: db, key: password } } }
          ports:
            - { name: postgres, containerPort: 5432 }
          # After SIGTERM, PostgreSQL waits for all clients to disconnect. The official image uses SIGINT.
          lifecycle:
            preStop: { exec: { command: [bash, -c, kill -INT 1] } }
          readinessProbe:
            exec: { command: [psql, -h, /tmp, -U, postgres, -c, SELECT 1] }
            periodSeconds: 1
            timeoutSeconds: 5
          volumeMounts:
            - { name: data, mountPath: /data }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 256Mi } }
