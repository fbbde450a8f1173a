# Backs up the StatefulSet `web` every night, and verifies the backup by starting a copy of the set.
# `ordinal integration backup` prints such a schedule without editing, also for S3 and encryption.
#
# Replace the namespace `default` everywhere, and check the lines marked CHANGE. If you install this
# more than once, give `backup-verify` and `backup-classes` other names in each copy. Then try it:
#   kubectl create job now --from=cronjob/backup && kubectl get job now --watch
#   kubectl logs job/now --all-containers
# Alert on failed Jobs, because no new backup is verified while they fail.
#
# On the embedded cluster it runs unchanged beside `ordinal example web`, with this image:
#   ordinal image controller --tag localhost/ordinal:backup && ordinal image load ordinal-image.tar
apiVersion: v1
kind: ServiceAccount
metadata: { name: backup, namespace: default }
imagePullSecrets: [] # CHANGE for a private registry: [{ name: SECRET }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: backup, namespace: default }
rules:
  # The set and the objects that belong to it.
  - apiGroups: ['']
    resources: [configmaps, events, limitranges, resourcequotas, secrets, serviceaccounts, services]
    verbs: [get, list]
  - { apiGroups: [''], resources: [namespaces], verbs: [get] }
  - { apiGroups: [apps], resources: [statefulsets, controllerrevisions], verbs: [get, list] }
  - { apiGroups: [apps.ordinal.dev], resources: [ordinalsets], verbs: [get, list] }
  - { apiGroups: [databases.ordinal.dev], resources: ['*'], verbs: [get, list] }
  - { apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [list] }
  - { apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [list] }
  - { apiGroups: [rbac.authorization.k8s.io], resources: [roles, rolebindings], verbs: [list] }
  # The snapshots, and the helper pods that read them.
  - {
      apiGroups: [snapshot.storage.k8s.io],
      resources: [volumesnapshots],
      verbs: [get, list, create],
    }
  - apiGroups: [groupsnapshot.storage.k8s.io]
    resources: [volumegroupsnapshots]
    verbs: [get, create]
  - { apiGroups: [batch], resources: [jobs], verbs: [get, create, patch, delete] }
  - { apiGroups: [batch], resources: [jobs/finalizers], verbs: [update] }
  - { apiGroups: [''], resources: [persistentvolumeclaims], verbs: [get, list, create] }
  - { apiGroups: [''], resources: [pods], verbs: [get, list, create, patch] }
  - { apiGroups: [''], resources: [pods/exec], verbs: [get, create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: backup, namespace: default }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: backup }
subjects: [{ kind: ServiceAccount, name: backup, namespace: default }]
---
# Without this, the driver must have a default VolumeSnapshotClass.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: backup-classes }
rules:
  - apiGroups: [storage.k8s.io, snapshot.storage.k8s.io, groupsnapshot.storage.k8s.io]
    resources: [storageclasses, volumesnapshotclasses, volumegroupsnapshotclasses]
    verbs: [get, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: backup-classes }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: backup-classes }
subjects: [{ kind: ServiceAccount, name: backup, namespace: default }]
---
# The copy runs here. The label allows the verification to empty this namespace.
# CHANGE: add the Pod Security labels of the set's namespace.
apiVersion: v1
kind: Namespace
metadata:
  name: backup-verify
  labels: { ordinal.dev/scratch: 'true' }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: backup, namespace: backup-verify }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: admin }
subjects: [{ kind: ServiceAccount, name: backup, namespace: default }]
---
# To survive the loss of the cluster, use s3://bucket/prefix as the target instead.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: backups, namespace: default }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 2Gi } } # CHANGE: room for eight backups
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: backup, namespace: default }
spec:
  schedule: '30 2 * * *' # in the control plane's time zone, unless you add timeZone
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # A retry would take another backup.
      backoffLimit: 0
      template:
        spec:
          serviceAccountName: backup
          restartPolicy: Never
          terminationGracePeriodSeconds: 120 # time to delete the copy
          securityContext:
            runAsNonRoot: true
            runAsUser: 65534
            fsGroup: 65534
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: { type: RuntimeDefault }
          # CHANGE without access to Docker Hub: add --image=HELPER_IMAGE to both containers.
          initContainers:
            - name: backup
              image: &image localhost/ordinal:backup # CHANGE: the controller's image
              env: &env
                - { name: SET, value: sts/web } # CHANGE: sts/NAME or oset/NAME
              # A partial backup ends the Job here, so this step deletes old backups too.
              args: [backup, /backups/nightly/, $(SET), --keep=7, --keep-within=48h]
              resources: &resources
                requests: { cpu: 100m, memory: 256Mi }
                limits: { cpu: '2', memory: 1Gi }
              securityContext: &security
                allowPrivilegeEscalation: false
                capabilities: { drop: [ALL] }
              volumeMounts: [{ name: backups, mountPath: /backups }]
          containers:
            # This needs a cluster that enforces NetworkPolicies. Add --without-isolation
            # only if the copy cannot reach the original or never connects to it.
            - name: verify
              image: *image
              env: *env
              args:
                - backup
                - verify
                - /backups/nightly/
                - $(SET)
                - --new-namespace=backup-verify
                - --keep=7 # a verified backup is deleted only if the new one passes
                - --keep-within=48h
                - --run=true # CHANGE: a command that checks your data; `true` checks only readiness
              resources: *resources
              securityContext: *security
              volumeMounts: [{ name: backups, mountPath: /backups }]
          volumes:
            - name: backups
              persistentVolumeClaim: { claimName: backups }
