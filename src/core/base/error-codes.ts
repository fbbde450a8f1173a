// Every error code, with its cause and remedy. docs/reference/errors.md is generated from this
// table. Import only its types from product code, so that the texts stay out of the bundles.

interface ErrorDescription {
  readonly cause: string;
  readonly remedy: string;
}

export const ERRORS_BY_TOPIC = {
  'Starting and stopping a cluster': {
    ORD_AT_LOGIN: {
      cause:
        'The cluster cannot be started at login: it belongs to root, or the machine runs Windows or has no systemd.',
      remedy:
        'Run the command without sudo, or let the service manager of the machine run `ordinal up --detach`.',
    },
    ORD_AUDIT_POLICY: {
      cause:
        'The audit policy cannot be read or is invalid, or it was specified without an audit log.',
      remedy: 'Correct the policy file, and specify `--audit-log` together with it.',
    },
    ORD_CHECKPOINT: {
      cause:
        'A checkpoint cannot be saved or loaded for this cluster, or the target already has a cluster.',
      remedy:
        'Follow the message. Checkpoints need a cluster that runs outside a container and stores its objects on disk.',
    },
    ORD_CHECKPOINT_FILE: {
      cause:
        'The file is not a checkpoint, is truncated or damaged, or has a newer format. Nothing was changed.',
      remedy: 'Check the path, copy or save the checkpoint again, or upgrade Ordinal.',
    },
    ORD_CONFIG: {
      cause:
        'The cluster configuration file cannot be read or has an invalid field, or registries are configured both there and in registries.yaml.',
      remedy: 'Correct the line and field that the message names.',
    },
    ORD_CONTROLLERS: {
      cause: 'The list of controllers to run contains an unknown name.',
      remedy: 'Use the controller names that the message lists.',
    },
    ORD_DESCRIPTOR: {
      cause:
        'This version of Node.js does not expose the file descriptors of sockets, which the sandbox needs.',
      remedy: 'Use a supported version of Node.js, or `--runtime process`.',
    },
    ORD_DNS_PORT: {
      cause: 'The cluster DNS server cannot listen on its port.',
      remedy: 'Stop the program that uses the port, or choose another `--dns-port`.',
    },
    ORD_DRAIN: {
      cause: 'The pods that an earlier server left running could not be stopped.',
      remedy: 'Check `ordinal logs`, then run `ordinal down` again.',
    },
    ORD_ENVTEST: {
      cause:
        '`ordinal envtest` cannot write its folder, or one of its programs got an invalid flag or environment variable.',
      remedy:
        'Correct what the message names. `KUBEBUILDER_ATTACH_CONTROL_PLANE_OUTPUT=true` makes envtest show the output of the programs.',
    },
    ORD_FEATURE_GATE: {
      cause: 'The emulated Kubernetes version has no feature gate with this name.',
      remedy: 'Use one of the feature gates that the message lists.',
    },
    ORD_LAUNCH: {
      cause: 'The server process could not be started, or it exited before it was ready.',
      remedy: 'Read the cause in the message or in `ordinal logs`.',
    },
    ORD_LISTEN: {
      cause: 'A server cannot listen on an address. Usually the port is in use or requires root.',
      remedy:
        'Stop the program that uses the port, or choose another port. Port 0 picks a free one.',
    },
    ORD_NODE_REJECTED: {
      cause: 'An admission webhook or policy has rejected the creation of a Node for one minute.',
      remedy:
        'Start the cluster with fewer `--nodes`, and correct or delete the webhook or policy.',
    },
    ORD_NO_NETWORK: {
      cause: '`ordinal run` found no running cluster with a pod network to join.',
      remedy: 'Start a cluster with at least one node: `ordinal up --detach`.',
    },
    ORD_NO_SANDBOX: {
      cause:
        '`--runtime sandbox` was requested, but this machine does not allow the Linux namespaces or lacks the programs that it needs.',
      remedy: 'Follow the advice of `ordinal doctor`, or use `--runtime process`.',
    },
    ORD_OF_ROOT: {
      cause: 'The cluster was started by root, and only root may perform this operation.',
      remedy: 'Run the command with sudo, as the message shows.',
    },
    ORD_RUNNING: {
      cause:
        'The cluster is already running with other options, or its pods still use another pod network.',
      remedy: 'Omit the conflicting options, or run `ordinal down` first.',
    },
    ORD_SERVE: {
      cause: 'The server failed with an error that has no code of its own.',
      remedy: 'Read the cause in the message and in `ordinal logs`.',
    },
    ORD_STOP: {
      cause: 'The server process did not exit when it was told to stop.',
      remedy:
        'Check `ordinal logs`, kill the process that the message names, and run `ordinal down` again.',
    },
    ORD_THREAD: {
      cause:
        'Ordinal could not start the worker thread that checks whether other Ordinal processes are alive.',
      remedy: 'Check the memory and thread limits of the machine, and try again.',
    },
  },
  'Data directory and store': {
    ORD_DATA_DIR: {
      cause:
        'The data directory cannot be created, read or written, belongs to another user, or is in an unsupported location.',
      remedy: 'Check its owner, permissions and free space, or choose another `--data-dir`.',
    },
    ORD_DATA_DIR_FOREIGN: {
      cause:
        'The directory was never used by Ordinal and contains files that Ordinal would overwrite or delete.',
      remedy: 'Choose an empty or new directory with `--data-dir`.',
    },
    ORD_DATA_DIR_IN_USE: {
      cause:
        'Another command, or a server in another container or on another machine, is using the data directory.',
      remedy:
        'Wait for the command or stop the server. If that server no longer exists, add `--take-over`.',
    },
    ORD_DATA_DIR_LOST: {
      cause:
        'The server refused a write because it no longer owns the data directory, or cannot confirm that it does.',
      remedy:
        'Make sure that only one server uses the directory and that its disk responds, then start the cluster again.',
    },
    ORD_DISK_FULL: {
      cause: 'The disk that holds the data directory is full.',
      remedy: 'Free some disk space and run the command again.',
    },
    ORD_STORE_CORRUPT: {
      cause:
        'The stored API objects failed a consistency check. Ordinal leaves the files unchanged.',
      remedy: 'Restore the data directory from a backup, or use another data directory.',
    },
    ORD_STORE_FORMAT: {
      cause: 'The store was written in a format that this version cannot read.',
      remedy: 'Use the version of Ordinal that wrote it, or another data directory.',
    },
    ORD_STORE_KEY: {
      cause: 'A storage key is empty, longer than 1024 bytes or not well-formed Unicode.',
      remedy: 'Use a shorter, well-formed key.',
    },
    ORD_STORE_LOCKED: {
      cause: 'Another process has the store open.',
      remedy: 'Stop the process that the message names, or use another data directory.',
    },
    ORD_STORE_OPEN: {
      cause: 'The files of the store cannot be opened.',
      remedy: 'Check that the data directory is writable and that its disk has free space.',
    },
    ORD_STORE_STOPPED: {
      cause: 'The store was used before it had started or after it had stopped.',
      remedy: 'Stop all clients and controllers before you stop the control plane.',
    },
    ORD_STORE_WRITE: {
      cause: 'The disk rejected a write. No part of the write was stored.',
      remedy: 'Check the free space and health of the disk, then retry the request.',
    },
  },
  'Clusters in Docker or Podman': {
    ORD_CONTAINER: {
      cause: 'The container of the cluster exited before it was ready, or it does not respond.',
      remedy: 'Check its logs with Docker or Podman, which must publish ports on this machine.',
    },
    ORD_ENGINE: {
      cause: 'A Docker or Podman command failed.',
      remedy: 'Fix the cause that the container engine reported, and run the command again.',
    },
    ORD_IN_CONTAINER: {
      cause:
        'An option cannot be used for a cluster in a container, or it names a file that the container cannot see.',
      remedy: 'Remove the option, or add `--mount` with the directory of the file.',
    },
    ORD_MOUNT: {
      cause:
        'A directory of `--mount` does not exist, or its path cannot be mounted into the container.',
      remedy: 'Specify another directory, or forget the saved ones with `--no-mount`.',
    },
    ORD_NOT_RUNNING: {
      cause: 'The command must run in the container of the cluster, and that container is stopped.',
      remedy: 'Start the cluster with `ordinal up --detach`.',
    },
    ORD_NO_ENGINE: {
      cause:
        'Docker and Podman are not installed, do not respond, or are set to run Windows containers.',
      remedy: 'Install or start one of them, with Linux containers.',
    },
    ORD_NO_VOLUME: {
      cause: 'The container engine does not have the volume with the data of this cluster.',
      remedy:
        'Switch to the engine or Docker context that has it, or start over after `ordinal down --wipe`.',
    },
    ORD_OTHER_PLACE: {
      cause:
        'The data directory belongs to a cluster that runs elsewhere: directly on the machine or in another container engine.',
      remedy:
        'Choose another `--name`, or delete that cluster and its data with `ordinal down --wipe`.',
    },
  },
  'Connecting to a cluster': {
    ORD_CONNECTION: {
      cause:
        'The API server is unreachable or sent a malformed response, or there is no link to the named cluster.',
      remedy:
        'Check that the cluster is running and that kubectl can reach it with the same context.',
    },
    ORD_CREDENTIALS: {
      cause:
        'The credential plugin of the kubeconfig is missing, failed or returned invalid output.',
      remedy:
        'Run the command of `user.exec` yourself. You may have to install it or log in again.',
    },
    ORD_KUBECONFIG: {
      cause:
        'A kubeconfig file is missing, invalid or locked, or it lacks the requested context, cluster or user.',
      remedy: 'Correct the file, or select another one with `--kubeconfig` and `--context`.',
    },
    ORD_NOT_AN_OBJECT: {
      cause:
        'A request that upgrades its connection or streams its response was sent through the in-process client.',
      remedy: 'Send the request through a client that connects to the API server over HTTPS.',
    },
    ORD_NOT_A_WATCH: {
      cause:
        'The in-process client expected a watch, and the path returned another kind of response.',
      remedy: 'Watch only the paths of resources that support the `watch` verb.',
    },
    ORD_PROXY: {
      cause: 'A proxy environment variable does not contain the URL of an HTTP proxy.',
      remedy: 'Set the variable to `http://HOST:PORT`, or unset it.',
    },
  },
  'Commands and their arguments': {
    ORD_BUG: {
      cause: 'Ordinal has met a case that its code does not handle.',
      remedy:
        "Report it in the issue tracker of Ordinal's repository, with the command and its output. Remove any secrets first.",
    },
    ORD_BREAK: {
      cause:
        'A fault cannot be injected or removed: it does not apply to the object, the object is not running, or no controller handled the request.',
      remedy: 'Use a fault that the object supports, on a running embedded cluster.',
    },
    ORD_INTERRUPTED: {
      cause: 'The command was stopped by Ctrl-C or a signal, or the lesson was closed.',
      remedy: 'Run the command again if you want it to finish.',
    },
    ORD_LESSON_STUCK: {
      cause: 'The lesson timed out while it waited for its cluster.',
      remedy:
        'Check with `ordinal doctor` that pods can run on this machine, and start the step again.',
    },
    ORD_LESSON_UNTRUE: {
      cause: 'An experiment did not have the result that the lesson describes.',
      remedy: 'Repeat it without changing the cluster yourself. If it fails again, report a bug.',
    },
    ORD_LESSON_WHAT: {
      cause: 'The lesson has no experiment with this identifier.',
      remedy: 'Reload the lesson and choose one of its experiments.',
    },
    ORD_APPLY_DATA_LOSS: {
      cause:
        '`ordinal apply` changed nothing, because the change would lose data, or because that could not be checked.',
      remedy:
        'Follow the advice of `ordinal plan`, or confirm the loss in a terminal or with `--allow-data-loss`.',
    },
    ORD_APPLY_NO_CLUSTER: {
      cause: '`ordinal apply` cannot reach the cluster of the context.',
      remedy: 'Start a cluster with `ordinal up --detach`, or choose another with `--context`.',
    },
    ORD_APPLY_PARTIAL: {
      cause: 'An object passed its dry run, but then failed. The objects before it are applied.',
      remedy: 'Correct the cause, and run the same command again.',
    },
    ORD_APPLY_REFUSED: {
      cause: '`ordinal apply` changed nothing, because the cluster would reject an object.',
      remedy:
        'Correct the line that the message names. For an immutable field, see `ordinal plan`.',
    },
    ORD_MANIFEST: {
      cause:
        'A manifest is missing, unreadable, too large or invalid, or the cluster does not serve its kind.',
      remedy: 'Correct the manifest, and list each CRD before the objects of its kind.',
    },
    ORD_NO_EXAMPLE: {
      cause: 'There is no built-in example with this name.',
      remedy: 'Run `ordinal example` to list the examples.',
    },
    ORD_DATA_LOSS: {
      cause:
        '`ordinal delete`, `scale`, `rollout` or `restore` changed nothing, because a bound PVC or its data would be lost, or because that could not be checked.',
      remedy: 'Confirm the loss in a terminal, or with `--allow-data-loss`.',
    },
    ORD_OBJECT: {
      cause: 'The arguments do not name an object of a kind that the command supports.',
      remedy: 'Specify the object as `TYPE/NAME`, with a type that the message lists.',
    },
    ORD_TIMEOUT: {
      cause: 'The state that the command waited for was not reached in time.',
      remedy:
        'Check the events in the namespace and `ordinal why`. If progress is only slow, allow more time.',
    },
    ORD_UI_PORT: {
      cause: 'The dashboard cannot listen on its port.',
      remedy: 'Choose another `--port`. Port 0 picks a free one.',
    },
    ORD_UI_RIGHTS: {
      cause: 'The dashboard may not list pods with your credentials.',
      remedy: 'Use `-n` with a namespace in which you may list pods.',
    },
    ORD_WHY_WHAT: {
      cause:
        'The arguments do not name an object that can be explained, or a valid source, destination and port of a connection.',
      remedy:
        'Specify the object as `TYPE/NAME`. For a connection, specify one pod and a destination with its port.',
    },
  },
  'OrdinalSets and their controller': {
    ORD_ADOPT: {
      cause:
        'The set cannot be converted: another object controls it, the name is taken, a StatefulSet lacks a feature that it uses, or a step failed.',
      remedy: 'Remove the obstacle that the message names, and run `ordinal adopt` again.',
    },
    ORD_CHART: {
      cause: 'The directory for a Helm chart is not empty or cannot be read.',
      remedy: 'Specify a new or empty directory.',
    },
    ORD_GUARD: {
      cause:
        'The fencing sidecar runs outside a pod with a shared process namespace, or its environment variables are missing.',
      remedy:
        'Let the controller add the sidecar. On the embedded cluster, check with `ordinal doctor` that pods are sandboxed.',
    },
    ORD_INSTALL: {
      cause: 'Database operators were selected without the OrdinalSet controller, which they need.',
      remedy: 'Add `ordinalset` to `--kinds`.',
    },
    ORD_INTEGRATION: {
      cause: 'The directory for the files of an integration is not empty or cannot be read.',
      remedy: 'Specify a new or empty directory.',
    },
    ORD_LEADER_ELECTION: {
      cause: 'The leader election durations are inconsistent.',
      remedy:
        'Make the lease duration longer than the renew deadline, and that longer than 1.2 times the retry period.',
    },
    ORD_METRICS: {
      cause: 'The controller cannot listen on its metrics address.',
      remedy: 'Choose another `--metrics-address`.',
    },
    ORD_ROLLOUT: {
      cause: 'The set has no such revision, or the requested change cannot be made to its rollout.',
      remedy:
        'List the revisions with `ordinal rollout history`, or follow the advice in the message.',
    },
    ORD_ROLLOUT_FAILED: {
      cause: 'The rollout that the command was waiting for has failed.',
      remedy: 'Run `ordinal why` on the set to find the cause.',
    },
    ORD_UNINSTALL: {
      cause:
        'The controller is in another namespace or is managed by Helm, or objects still use the CRDs that were to be deleted.',
      remedy: 'Omit `--namespace`, use `helm uninstall`, or omit `--crds`, as the message advises.',
    },
  },
  'Backup and restore': {
    ORD_BACKUP_AMBIGUOUS: {
      cause:
        'The location contains backups of several other clusters, so Ordinal cannot choose the latest one.',
      remedy:
        'Append the name of a backup to the source. `ordinal backup list SOURCE` shows the names.',
    },
    ORD_BACKUP_BREAK: {
      cause:
        'The volumes in the last backup were replaced or have lost their data since an earlier backup.',
      remedy:
        'Append the name of one of the two backups to the source. If the new data is right, release the earlier one with `backup release`.',
    },
    ORD_BACKUP_DAMAGED: {
      cause: 'A file of the backup is missing or malformed, or it does not match its checksum.',
      remedy:
        'Choose another backup from `ordinal backup list SOURCE`. Backups in one folder share unchanged files, so others may be damaged too.',
    },
    ORD_BACKUP_FOREIGN: {
      cause: 'The file exists but is not an Ordinal backup archive.',
      remedy: 'Specify another file or a directory.',
    },
    ORD_BACKUP_FORMAT: {
      cause: 'The backup has a format that this version does not support.',
      remedy: 'Restore it with the version of Ordinal that wrote it, or a newer one.',
    },
    ORD_BACKUP_KEY: {
      cause:
        'An age key is invalid or unreadable, the backup is encrypted and no matching private key was specified, or data would be stored in clear text beside encrypted backups.',
      remedy:
        'Pass public keys with `--recipient` to back up, and the private key file with `--identity` to restore.',
    },
    ORD_BACKUP_MISSING: {
      cause: 'The location contains no backup with this name, or none of this set.',
      remedy: 'Check the location with `ordinal backup list SOURCE`.',
    },
    ORD_BACKUP_MOVED: {
      cause: 'The set or Deployment is being moved, or has been moved, to another cluster.',
      remedy: 'Finish the move, and back it up in the cluster where it runs.',
    },
    ORD_BACKUP_NAME: {
      cause:
        'The target of a new backup is the name of a backup, or looks like an object or a remote location. Or other commands have taken each name that it tried.',
      remedy:
        'Specify a folder or an S3 bucket first. Begin the path with `./` if you mean a new folder with such a name.',
    },
    ORD_BACKUP_STOP: {
      cause:
        'A member cannot be stopped safely for the backup, it restarted while its volumes were being copied, or the leader kept changing.',
      remedy:
        'Let the PodDisruptionBudget and `minAvailable` allow one member to be down, remove what would keep it from starting again, and repeat the backup.',
    },
    ORD_BACKUP_WHAT: {
      cause:
        'The requested set or member is not in the cluster or the backup, the selection is ambiguous, or objects that it needs cannot be read.',
      remedy:
        'Check the name, the namespace and your RBAC permissions. Specify the backup by name if the message lists several.',
    },
    ORD_FORBIDDEN: {
      cause:
        'The API server refused a request of `audit`, `backup`, `restore` or `move`: RBAC, a policy or a quota forbids it.',
      remedy:
        'Grant the permission that the message names, or change the policy or quota. Then run the command again.',
    },
    ORD_HELPER_POD: {
      cause: 'The pod that copies volume data was rejected or cannot start.',
      remedy:
        'Fix the cause in the message, such as Pod Security admission, a quota or an image that cannot be pulled.',
    },
    ORD_EXPAND_REFUSED: {
      cause:
        'The volumes cannot get this size, for example because of their StorageClass or a quota. Nothing was changed.',
      remedy: 'Follow the steps in the message.',
    },
    ORD_EXPAND_UNFINISHED: {
      cause:
        'A volume has not grown yet, or the claim template of the set does not have the new size.',
      remedy: 'Follow the steps in the message, and run the same command again.',
    },
    ORD_REASSIGN: {
      cause:
        'A volume cannot be given to another PVC: the old PVC is missing, unbound or in use, the new name is taken, or a wait timed out.',
      remedy: 'Remove the obstacle that the message names, and run the same command again.',
    },
    ORD_OWNER: {
      cause:
        'Flux, Argo CD, an operator or the workload itself would start pods on the wrong data, or it could not be suspended or resumed.',
      remedy: 'Run the commands in the message, or add `--suspend`.',
    },
    ORD_RESTORE: {
      cause:
        'An object cannot be restored: the cluster rejected it or does not serve its kind, or a PVC was deleted during the restore.',
      remedy: 'Fix the causes in the message, and run the same command again.',
    },
    ORD_BACKUP_ARCHIVED: {
      cause: 'A lifecycle rule has moved files of the backup to an archive storage class.',
      remedy: 'Have the storage service retrieve them, or choose a newer backup.',
    },
    ORD_BACKUP_FAILED: {
      cause: 'Every backup that could be restored has failed its verification.',
      remedy: 'Verify it again, or restore it anyway with `--allow-failed`.',
    },
    ORD_BACKUP_FULL: {
      cause: 'The file system of the backup target has no space left.',
      remedy:
        'Enlarge it, or delete old backups that are not held. Retention deletes nothing before a new backup is complete.',
    },
    ORD_BACKUP_EXTRACT: {
      cause:
        'Files of a backup could not be written, because they exist, lead out of the folder, or do not fit.',
      remedy: 'Read the reason that is printed for each, and extract to an empty folder.',
    },
    ORD_BACKUP_HOOK: {
      cause: 'A command that runs in a pod before or after the snapshots has failed.',
      remedy:
        'Correct the command. If the one after the snapshots failed, check that the application accepts writes.',
    },
    ORD_BACKUP_STALE: {
      cause:
        'No good backup is as recent as `--max-age` requires, or the last one does not continue the earlier data.',
      remedy: 'Check the Jobs that take and verify the backups.',
    },
    ORD_RESTORE_ABORT: {
      cause:
        '`--abort` has found no unfinished restore, one that is still running, or one that has already changed data.',
      remedy:
        'Finish the restore, or return to the replaced data, with the commands that are printed.',
    },
    ORD_RESTORE_EXISTS: {
      cause: 'PVCs of the backup already exist, and a restore does not overwrite them.',
      remedy:
        'Restore missing objects by their names. Replace the data by adding `--in-place`, or restore another copy with `--new-name` or `--new-namespace`.',
    },
    ORD_RESTORE_IN_PLACE: {
      cause:
        '`--in-place` cannot replace all data of the application, for example because a member is not in the backup.',
      remedy: 'Follow the advice in the message. Nothing has been changed.',
    },
    ORD_RESTORE_REACH: {
      cause:
        "A copy could write to the original's files, share its coordination records or connect to its members, or `--isolated` cannot isolate it.",
      remedy:
        'Follow the steps in the message, use `--isolated` with an unused namespace, or accept the risk with `--may-reach-original`.',
    },
    ORD_RESTORE_DECLINED: {
      cause: 'The restore has asked whether to continue, and the answer was not yes.',
      remedy: 'Follow the warnings above the question. Nothing has been changed.',
    },
    ORD_RESTORE_NAMESPACE: {
      cause: 'The namespace is still being deleted, so nothing can be created in it.',
      remedy: 'Restore when it is gone. If it stays, run `ordinal why namespace/NAME`.',
    },
    ORD_RESTORE_OWNED: {
      cause: 'The named object has a controller, which recreates it.',
      remedy: 'Check the owner that the message names, or restore that owner.',
    },
    ORD_RESTORE_NOTHING: {
      cause: 'The cluster already has every object and PVC of the backup, so nothing was written.',
      remedy: 'To replace the data of a running application, use `--in-place`.',
    },
    ORD_RESTORE_MEMBER: {
      cause:
        '`--ordinal` does not identify exactly one member, or the pod or PVC of that member does not match the set and the backup.',
      remedy:
        'Name the set, omit `--new-name` and `--new-namespace`, and follow the advice in the message.',
    },
    ORD_RESTORE_NAME: {
      cause:
        '`--new-name` or `--new-namespace` is invalid, is missing for `--isolated`, or was used for a backup with several sets or namespaces.',
      remedy: 'Name the set to restore, as in `ordinal restore SOURCE sts/web`.',
    },
    ORD_RESTIC: {
      cause:
        'restic is missing or too old, its password or credentials are wrong or may not be passed to a helper pod, or a repository is unreachable, locked or damaged.',
      remedy: 'Follow the message, which has what restic has reported.',
    },
    ORD_S3: {
      cause:
        'The S3 location, endpoint or credentials are missing or invalid, or a request to the bucket failed.',
      remedy: 'Check the URL, the endpoint, the credentials and their permissions on the bucket.',
    },
    ORD_SNAPSHOT: {
      cause:
        'A VolumeSnapshot cannot be taken or used. The storage driver or the pod runtime may not support snapshots.',
      remedy: 'Check the VolumeSnapshotClass and the CSI driver, or back up without snapshots.',
    },
    ORD_VERIFY: {
      cause:
        'The restored backup failed a check, the scratch namespace cannot be used, or an option of `backup verify` was given without it.',
      remedy:
        'Fix the cause in the message. Do not rely on the backup until a verification succeeds.',
    },
    ORD_VERIFY_INCONCLUSIVE: {
      cause:
        'The copy that `backup verify` starts could not be checked, for a reason that says nothing about its data.',
      remedy:
        'Fix the cause in the message, and verify again. The backup keeps its earlier result.',
    },
    ORD_VERIFY_ISOLATION: {
      cause: 'The copy that `backup verify` starts would not be isolated from the original.',
      remedy:
        'Verify in a cluster that enforces NetworkPolicies. Add `--without-isolation` only if the copy cannot reach the original or never connects to it.',
    },
    ORD_VOLUME_DATA: {
      cause:
        'A volume is too small for the backup, its data could not be read or written, or the connection to the helper pod broke.',
      remedy: 'Expand the volume or check its file permissions, and run the command again.',
    },
    ORD_VOLUME_NOT_EMPTY: {
      cause:
        'A new PVC was bound to a volume that has files, or that cannot be read. Nothing was written to it.',
      remedy:
        'Reserve an empty PersistentVolume for the PVC, or choose another class with `--storage-class`.',
    },
  },
  'Checking an application': {
    ORD_CHECK_INPUT: {
      cause:
        'The options of `ordinal check`, `lint` or `plan` are incomplete or contradict each other, a file cannot be read or written, a chart cannot be pulled or rendered, or helm or kustomize is missing.',
      remedy: 'Correct what the message names. `ordinal check --help` lists the options.',
    },
    ORD_CHECK_INSTALL: {
      cause:
        'The setup or the application was rejected, or did not become ready before any fault was injected.',
      remedy:
        'Read the explanation in the message, or add `--keep` and inspect the cluster. For a slow start, raise `--timeout`.',
    },
    ORD_CHECK_IMAGE: {
      cause:
        'An image of the application cannot be pulled, or this machine cannot run images. A verdict on other programs would be misleading.',
      remedy:
        'Correct the name of the image, or load it with `ordinal image load`. `--images host` runs the programs of this machine instead.',
    },
    ORD_CHECK_WORKLOAD: {
      cause:
        'The client pod did not start, or the workload could not write and read before any fault was injected.',
      remedy:
        'Give the credentials with `--password` or `--password-secret`. For `--write` and `--read`, correct the commands, or pass a `--client-image` that has a shell and the client program.',
    },
  },
  'Links and moves': {
    ORD_LINK: {
      cause:
        'Two clusters cannot be linked as requested, the link does not exist, or its tunnel did not connect.',
      remedy:
        'Check the contexts, cluster names, namespaces and addresses. `ordinal link` lists the links and their state.',
    },
    ORD_MOVE_BUSY: {
      cause: 'Another command is moving this set, or has reversed the move.',
      remedy: 'Wait until that command has finished, or stop it and run yours again.',
    },
    ORD_MOVE_LOSS: {
      cause:
        'The move is over, but a PVC was deleted before its last copy, or a member ran in both clusters.',
      remedy: 'Check the data of the members that the message names, and restore it if necessary.',
    },
    ORD_MOVE_REFUSED: {
      cause:
        'The move cannot start or continue safely, for example because its members would not find each other, or a PVC in the target cluster contains other data.',
      remedy: 'Remove the obstacle that the message names, and run the same command again.',
    },
  },
  'Images and registries': {
    ORD_IMAGE: {
      cause:
        'The image of an operator or the controller cannot be written, a dependency is not installed, or the local Node.js is not built for Linux.',
      remedy:
        'Run `npm install`, choose a writable `--output`, or build the image from a Dockerfile.',
    },
    ORD_IMAGE_ARCHIVE: {
      cause: 'The file does not exist or is not an image archive.',
      remedy: 'Create the archive with `docker save`, `podman save` or `skopeo copy`.',
    },
    ORD_IMAGE_BUILD: {
      cause:
        'A container engine could not fetch the base image or build on it, the base image cannot be read, or the base image has no Node.js for the platform.',
      remedy: 'Check access to the registry, or choose another `--base-image`.',
    },
    ORD_IMAGE_DIGEST: {
      cause: 'A digest is malformed, or a layer does not match its digest.',
      remedy: 'Pull or load the image again.',
    },
    ORD_IMAGE_FILE: {
      cause: 'A downloaded part of an image cannot be written to disk.',
      remedy: 'Free some disk space, for example with `ordinal image prune`.',
    },
    ORD_IMAGE_INVALID: {
      cause:
        'The registry sent a manifest or layer that cannot be used, or the image is not available for this platform.',
      remedy:
        'Check that the name refers to a container image for this machine, and that no proxy changes the responses.',
    },
    ORD_IMAGE_IN_USE: {
      cause: 'The image cannot be removed because a pod uses it.',
      remedy: 'Delete the pods that use the image first.',
    },
    ORD_IMAGE_LAYER: {
      cause: 'A layer or the configuration of the image is damaged, unsafe to unpack or too large.',
      remedy: 'Build or pull the image again.',
    },
    ORD_IMAGE_LOAD: {
      cause: 'The argument is neither a file nor an image in the local Docker or Podman.',
      remedy: 'Check the name. Use `ordinal image pull` for an image in a registry.',
    },
    ORD_IMAGE_MISSING: {
      cause: 'The registry does not have the image, or it denies access to it.',
      remedy:
        'Check the name and tag. For a private image, run `docker login` or add an imagePullSecret.',
    },
    ORD_IMAGE_NAME: {
      cause: 'The image name is invalid, or a tag for a new image contains a digest.',
      remedy: 'Write the name as `[REGISTRY/]NAME[:TAG]`, with the repository in lower case.',
    },
    ORD_IMAGE_PLATFORM: {
      cause: 'The archive contains no image for the platform of this machine.',
      remedy: 'Build or save the image for the platform that the message names.',
    },
    ORD_IMAGE_PUSH: {
      cause:
        'The registry refused the login, lacks the repository or dropped the connection, or the tag already has another image.',
      remedy: 'Do what the message says, and repeat the command. A failed push leaves no tag.',
    },
    ORD_IMAGE_STORE: {
      cause: 'The local image store lacks a layer or record, or an operation on its files failed.',
      remedy:
        'Check the disk of the data directory, then remove the image and pull or load it again.',
    },
    ORD_IMAGE_STORE_FULL: {
      cause: 'The disk filled up while a layer was being unpacked.',
      remedy: 'Free some space on the disk of the data directory.',
    },
    ORD_IMAGE_TOOL: {
      cause: 'The image is compressed with zstd, and the program to decompress it is missing.',
      remedy: 'Install `zstd`.',
    },
    ORD_NO_IMAGE: {
      cause: 'No local image has this name or ID, or the ID prefix matches several images.',
      remedy: 'List the images with `ordinal image ls`.',
    },
    ORD_NO_IMAGES: {
      cause: 'Pods cannot use container images on this machine.',
      remedy: 'Follow the advice of `ordinal doctor`.',
    },
    ORD_REGISTRIES_FILE: {
      cause:
        'registries.yaml is invalid, or one of its rewrites produces an invalid repository name.',
      remedy: 'Correct the line and field that the message names. The format is that of k3s.',
    },
    ORD_REGISTRY_FAILING: {
      cause: 'The registry responds too slowly, returns server errors or limits the rate of pulls.',
      remedy:
        'Try again later, log in to raise the limit, or configure a mirror in registries.yaml.',
    },
    ORD_REGISTRY_UNREACHABLE: {
      cause: 'No connection to the registry could be established.',
      remedy: 'Check its name, DNS, the proxy variables and its TLS settings in registries.yaml.',
    },
  },
  'Pods and containers': {
    ORD_ADDRESSES_EXHAUSTED: {
      cause:
        'All pod IP addresses of the node are in use, or all loopback networks of the machine.',
      remedy: 'Delete pods on this node, or run more nodes. If `up` fails, stop another cluster.',
    },
    ORD_ARCHITECTURE: {
      cause: 'Pods cannot run on the CPU architecture of this machine.',
      remedy: 'Use an x64 or arm64 machine, or start a cluster without pods with `--nodes 0`.',
    },
    ORD_CONTAINER_FROZEN: {
      cause:
        'A command cannot run in the container because its processes are frozen by an injected fault.',
      remedy: 'Run `ordinal heal` on the pod.',
    },
    ORD_CONTAINER_NOT_RUNNING: {
      cause: 'The operation needs a running container, and the container is not running.',
      remedy: 'Check the status and logs of the pod, and try again when it runs.',
    },
    ORD_CONTAINER_ROOT: {
      cause: 'The layer that hides root-only files of the machine from pods could not be created.',
      remedy:
        'Check the free space and the file system of the data directory, and see `ordinal doctor`.',
    },
    ORD_CONTAINER_START: {
      cause:
        'The container cannot start, for example because of an impossible mount, an unknown capability or a command that is not executable.',
      remedy: 'Correct the pod spec. `kubectl describe pod` shows the cause.',
    },
    ORD_CONTAINER_UPDATE: {
      cause: 'A resize would set the memory limit below the memory that the container uses.',
      remedy: 'Choose a higher limit, or restart the container.',
    },
    ORD_EXEC: {
      cause:
        'A command could not be started in a container, or a command that an operator ran there failed.',
      remedy: 'Check the command and the error output in the message.',
    },
    ORD_NEEDS_LINUX: {
      cause: 'Pods and their images need Linux, and this command ran directly on another system.',
      remedy: 'Start a cluster in Docker or Podman first, with `ordinal up --detach`.',
    },
    ORD_POD_PROCESSES: {
      cause: 'The shared process namespace of a pod could not be created.',
      remedy: 'Check the process limits of the machine, and see `ordinal doctor`.',
    },
    ORD_PROGRAM_MISSING: {
      cause: 'The command of the container was not found in its file system.',
      remedy: 'Correct `command`, or use an image that contains the program.',
    },
    ORD_RUNTIME: {
      cause: 'The program that starts containers could not be installed in the sandbox.',
      remedy: 'Fix the system error in the message, and see `ordinal doctor`.',
    },
    ORD_RUNTIME_NOT_FOUND: {
      cause: 'The container or pod sandbox no longer exists.',
      remedy: 'Check whether the pod was deleted or restarted, and try again.',
    },
    ORD_SANDBOX_NOT_READY: {
      cause: 'A container cannot start because its pod sandbox has stopped.',
      remedy: 'Wait for the node to recreate the sandbox, or delete the pod.',
    },
  },
  'Networking and volumes': {
    ORD_CUT: {
      cause: 'The routing rules that partition a node could not be added or removed.',
      remedy: 'Check that the kernel supports policy routing and that iproute2 is installed.',
    },
    ORD_NFT: {
      cause: 'The kernel rejected the nftables rules for Services or NetworkPolicies.',
      remedy:
        'Check that `nft` is installed and that the kernel supports nftables. See `ordinal doctor`.',
    },
    ORD_POD_NETWORK: {
      cause: 'The network of a pod or node could not be set up.',
      remedy: 'Fix the system error in the message, and see `ordinal doctor`.',
    },
    ORD_VOLUME_COPY: {
      cause:
        'A volume could not be copied for a snapshot or clone, or its source no longer exists.',
      remedy:
        'Check that the source exists and that the disk of the data directory has free space.',
    },
    ORD_VOLUME_DISK: {
      cause:
        'The disk image of a volume is missing or could not be created, mounted, expanded or unpacked.',
      remedy:
        'Check the free space, and check with `ordinal doctor` that loop devices are available.',
    },
    ORD_WAY_OUT: {
      cause: 'The network namespace for egress traffic and cluster DNS could not be set up.',
      remedy: 'Fix the system error in the message, and see `ordinal doctor`.',
    },
  },
  'Writing operators': {
    ORD_INVALID: {
      cause:
        'In a test, an object failed the validation of its kind, or the kind has no such version.',
      remedy: 'Correct the fields that the message lists.',
    },
    ORD_LEADERSHIP_LOST: {
      cause: 'The process does not hold its leader election Lease, so it may not write.',
      remedy:
        'Let the process restart. If this happens often, check its connection to the API server.',
    },
    ORD_OPERATOR: {
      cause:
        'An operator is misconfigured, for example in its name, API group, Lease durations, watched resources or webhook URL, or the directory for a new one is not empty.',
      remedy: 'Correct the setting that the message names.',
    },
    ORD_RIGHTS: {
      cause: 'In a test, the operator made a request that its RBAC permissions do not allow.',
      remedy: 'Add the permissions that the message lists to `uses`.',
    },
  },
} satisfies Record<string, Record<`ORD_${string}`, ErrorDescription>>;

type Topics = typeof ERRORS_BY_TOPIC;

export type ErrorCode = { [Topic in keyof Topics]: keyof Topics[Topic] }[keyof Topics];
