# Lists or restores the backups that the example `backup` has written to its PVC.
# Replace the namespace `default` everywhere, and check the lines marked CHANGE. Do not run it while
# the nightly Job runs, because only one node at a time can mount the PVC.
#   kubectl apply -f restore.yaml && kubectl logs job/restore --follow --pod-running-timeout=5m
#   kubectl delete -f restore.yaml    # before the next run; this also removes the permissions
apiVersion: v1
kind: ServiceAccount
metadata: { name: restore, namespace: default }
imagePullSecrets: [] # CHANGE for a private registry: [{ name: SECRET }]
---
# A restore creates all objects of the set, and deletes the pod of a member that it overwrites.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: restore, namespace: default }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: admin }
subjects: [{ kind: ServiceAccount, name: restore, namespace: default }]
---
apiVersion: batch/v1
kind: Job
metadata: { name: restore, namespace: default }
spec:
  backoffLimit: 0
  template:
    spec:
      serviceAccountName: restore
      restartPolicy: Never
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        fsGroup: 65534
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: restore
          image: localhost/ordinal:backup # CHANGE: the controller's image
          args:
            # CHANGE to restore what is missing: replace these two words with `restore`.
            - backup
            - list
            # The latest backup; append a name from the list for another one.
            - /backups/nightly/ # CHANGE for `ordinal integration backup`: /backups/scheduled/
            - sts/web # CHANGE: sts/NAME or oset/NAME
            # CHANGE to replace existing data: add --in-place or --ordinal=N
            # CHANGE without access to Docker Hub: add --image=HELPER_IMAGE to a restore
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { cpu: '2', memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts: [{ name: backups, mountPath: /backups }]
      volumes:
        - name: backups
          persistentVolumeClaim: { claimName: backups }
