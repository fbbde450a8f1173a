# Three PostgreSQL members, replicated by Patroni. An update replaces the replicas first. The primary then hands
# over and is updated last. Clients write to the Service `postgresql`, which always points to the current primary.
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
      leader_label_value: master # the only value that Patroni 3.0 supports
    restapi: { listen: '0.0.0.0:8008' }
    postgresql:
      listen: '0.0.0.0:5432'
      data_dir: /data/postgresql
      pgpass: /tmp/pgpass
      parameters: { unix_socket_directories: /tmp }
    bootstrap:
      dcs:
        loop_wait: 2
        synchronous_mode: true # a write is acknowledged when the next primary has it, too
        # Without this, a primary that has lost its replicas, as it can during a stop, acknowledges writes that only it has.
        # The price is that writes wait while no replica runs. With `replicas: 1`, set it to false before the first
        # start, or later with `patronictl edit-config`.
        synchronous_mode_strict: true
        postgresql:
          use_pg_rewind: true
          # A former primary that is restored from a backup cannot be rewound, and has to be copied again.
          remove_data_directory_on_rewind_failure: true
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
stringData: # change these passwords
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
  # Patroni cannot fail over until it has chosen a synchronous replica, which takes it up to three loops.
  minReadySeconds: 7
  selector:
    matchLabels: { app: postgresql }
  leader: { selector: { matchLabels: { role: master } } }
  hooks:
    # patronictl exits with 0 even if the switchover has failed.
    handOver:
      command: [sh, -c, 'patronictl -c /config/patroni.yaml switchover --force | grep Successfully']
  template:
    metadata:
      labels: { app: postgresql }
    spec:
      serviceAccountName: postgresql
      # As PID 1, Patroni 3.0 logs from a signal handler and can deadlock there.
      shareProcessNamespace: true
      securityContext: # together with the container's, this passes Pod Security `restricted`
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        fsGroup: 65534
        fsGroupChangePolicy: OnRootMismatch # PostgreSQL refuses a group-writable data directory
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: postgresql
          image: ghcr.io/zalando/spilo-17:4.0-p3 # or any image with Patroni and PostgreSQL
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
