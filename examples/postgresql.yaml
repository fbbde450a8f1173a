# Three members of PostgreSQL that Patroni replicates. An update takes the replicas first; then the primary hands
# over and is updated as the last. Clients write to the Service `postgresql`, which is the primary, whoever that is.
apiVersion: v1
kind: Service
metadata:
  name: postgresql
spec:
  selector: { app: postgresql, role: master }
  ports:
    - { name: postgresql, port: 5432 }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: postgresql
data:
  patroni.yaml: |
    scope: postgresql
    kubernetes:
      labels: { app: postgresql }
      scope_label: app
      leader_label_value: master # the only one that Patroni 3.0 knows
    restapi: { listen: '0.0.0.0:8008' }
    postgresql:
      listen: '0.0.0.0:5432'
      data_dir: /data/postgresql
      pgpass: /tmp/pgpass
      parameters: { unix_socket_directories: /tmp }
    bootstrap:
      dcs:
        synchronous_mode: true # a write is acknowledged when the next primary has it, too
        postgresql: { use_pg_rewind: true }
      initdb: [data-checksums, encoding: UTF8, locale: C.UTF-8]
      pg_hba:
        - local all all trust
        - host all all all scram-sha-256
        - host replication standby all scram-sha-256
---
apiVersion: v1
kind: Secret
metadata:
  name: postgresql
stringData: # take others
  superuser: change-me
  replication: change-me-too
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: postgresql
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: postgresql
rules:
  - apiGroups: ['']
    resources: [configmaps]
    verbs: [create, get, list, patch, update, watch]
  - apiGroups: ['']
    resources: [pods] # Patroni labels them with their role
    verbs: [get, list, patch, update, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: postgresql
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: postgresql }
subjects:
  - { kind: ServiceAccount, name: postgresql }
---
apiVersion: apps.ordinal.dev/v1alpha1
kind: OrdinalSet
metadata:
  name: postgresql
spec:
  replicas: 3
  minAvailable: Majority
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: postgresql }
  leader: { selector: { matchLabels: { role: master } } }
  hooks:
    # patronictl ends with 0 also when the switchover failed.
    handOver:
      command: [sh, -c, 'patronictl -c /config/patroni.yaml switchover --force | grep Successfully']
  template:
    metadata:
      labels: { app: postgresql }
    spec:
      serviceAccountName: postgresql
      # As process 1 Patroni 3.0 logs from a signal handler, and now and then hangs there for good.
      shareProcessNamespace: true
      securityContext: # with that of the container, it passes Pod Security `restricted`
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        fsGroup: 65534
        fsGroupChangePolicy: OnRootMismatch # PostgreSQL refuses data that its group may write
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: postgresql
          image: ghcr.io/zalando/spilo-17:4.0-p3 # or another with Patroni and PostgreSQL
          command:
            - sh
            - -c
            - |
              export PATRONI_POSTGRESQL_BIN_DIR=$(ls -d /usr/lib/postgresql/*/bin | tail -1)
              exec patroni /config/patroni.yaml
          env:
            - { name: PATRONI_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - {
                name: PATRONI_KUBERNETES_NAMESPACE,
                valueFrom: { fieldRef: { fieldPath: metadata.namespace } },
              }
            - { name: PATRONI_POSTGRESQL_CONNECT_ADDRESS, value: '$(POD_IP):5432' }
            - { name: PATRONI_RESTAPI_CONNECT_ADDRESS, value: '$(POD_IP):8008' }
            - { name: PATRONI_SUPERUSER_USERNAME, value: postgres }
            - {
                name: PATRONI_SUPERUSER_PASSWORD,
                valueFrom: { secretKeyRef: { name: postgresql, key: superuser } },
              }
            - { name: PATRONI_REPLICATION_USERNAME, value: standby }
            - {
                name: PATRONI_REPLICATION_PASSWORD,
                valueFrom: { secretKeyRef: { name: postgresql, key: replication } },
              }
          ports:
            - { name: postgresql, containerPort: 5432 }
            - { name: patroni, containerPort: 8008 }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          resources: # a ResourceQuota requires these; size them for your load
            requests: { cpu: 100m, memory: 256Mi }
            limits: { cpu: 2, memory: 1Gi }
          readinessProbe:
            httpGet: { path: /readiness, port: patroni }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: config, mountPath: /config }
      volumes:
        - name: config
          configMap: { name: postgresql }
        # Patroni records in these which members have every acknowledged write. Naming them here puts them into
        # backups. Without them, a replica that was behind could become the primary after a restore.
        - name: patroni-state
          projected:
            sources:
              - configMap: { name: postgresql-config, optional: true }
              - configMap: { name: postgresql-sync, optional: true }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
