# OrdinalSets for record.sh, with the features from which a pod's identity or spec is computed.
apiVersion: apps.ordinal.dev/v1alpha1
kind: OrdinalSet
metadata: { name: varied }
spec:
  replicas: 3
  serviceName: varied
  podManagementPolicy: Parallel
  minAvailable: Majority
  ordinals: { removed: [1] }
  hooks: { join: { command: ['true'] }, leave: { command: ['true'] } }
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Delete }
  overrides:
    - ordinals: [0, 3]
      template:
        spec:
          nodeSelector: { kubernetes.io/os: linux }
          containers: [{ resources: { requests: { memory: 20Mi, cpu: 0.01 } }, name: main }]
      volumeClaimTemplates:
        - { metadata: { name: data }, spec: { resources: { requests: { storage: 20Mi } } } }
    - ordinals: [3]
      template: { metadata: { labels: { zone: b, role: backup } } }
  selector: { matchLabels: { app: varied } }
  template:
    metadata: { labels: { app: varied } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: main
          image: localhost/busybox:1
          command: [sh, -c, 'date >/data/started && sleep 1d']
          resources: { requests: { cpu: 0.005 } }
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: local
        resources: { requests: { storage: 10Mi } }
---
apiVersion: apps.ordinal.dev/v1alpha1
kind: OrdinalSet
metadata: { name: fenced }
spec:
  replicas: 1
  fencing: { leaseDurationSeconds: 120 }
  selector: { matchLabels: { app: fenced } }
  template:
    metadata: { labels: { app: fenced } }
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{ name: main, image: 'localhost/busybox:1', command: [sleep, 1d] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: fenced }
rules: [{ apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: fenced }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: fenced }
subjects: [{ kind: ServiceAccount, name: default }]
