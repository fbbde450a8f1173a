// What backs up one application on a schedule: an account with its permissions, a CronJob
// that takes and verifies the backups, and one that fails when that or the retention has stopped.
import { SCRATCH_LABEL } from '../../core/api/ordinal/restore-marks.ts';
import { OrdinalError } from '../../core/base/errors.ts';

export interface BackupSchedule {
  /** `s3://bucket/prefix` or `pvc/NAME`. */
  readonly target: string;
  /** `sts/web`, as `ordinal backup` takes it. */
  readonly set: string;
  readonly namespace: string;
  readonly image: string;
  readonly schedule: string;
  readonly maxAge: string;
  /** Options of `ordinal backup`, of `backup verify`, and for both. */
  readonly flags: Readonly<Record<'backup' | 'verify' | 'retention' | 'helper', readonly string[]>>;
  readonly verify: boolean;
  readonly s3Secret?: string | undefined;
  readonly keySecret?: string | undefined;
  readonly pullSecret?: string | undefined;
  readonly podSecurity?: string | undefined;
  readonly deleteRetained?: boolean | undefined;
}

/** The alert finds the CronJobs that check the age by this ending. */
export const AGE_CHECK = '-backup-age';
const CRON_JOB_NAME_MAX = 52;
const NAMESPACE_NAME_MAX = 63;
const RBAC = 'rbac.authorization.k8s.io';
const READ = ['get', 'list'];

const rule = (group: string, resources: string, verbs: readonly string[]) => ({
  apiGroups: [group],
  resources: resources.split(' '),
  verbs,
});

const SET_RULES = [
  rule(
    '',
    'configmaps events limitranges namespaces resourcequotas secrets serviceaccounts services',
    READ,
  ),
  rule('apps', 'controllerrevisions daemonsets deployments statefulsets', READ),
  rule('apps.ordinal.dev', 'ordinalsets', READ),
  rule('databases.ordinal.dev', '*', READ),
  rule('autoscaling', 'horizontalpodautoscalers', READ),
  rule('batch', 'cronjobs', READ),
  rule('networking.k8s.io', 'ingresses networkpolicies', READ),
  rule('policy', 'poddisruptionbudgets', READ),
  rule(RBAC, 'roles rolebindings', READ),
];

const HELPER_RULES = [
  rule('snapshot.storage.k8s.io', 'volumesnapshots', [...READ, 'create']),
  rule('groupsnapshot.storage.k8s.io', 'volumegroupsnapshots', ['get', 'create']),
  rule('batch', 'jobs', ['get', 'create', 'patch', 'delete']),
  rule('batch', 'jobs/finalizers', ['update']),
  rule('', 'persistentvolumeclaims', [...READ, 'create']),
  rule('', 'pods', [...READ, 'create', 'patch']),
  rule('', 'pods/exec', ['get', 'create']),
];

const CLASS_RULES = [
  rule('storage.k8s.io', 'storageclasses', READ),
  rule('snapshot.storage.k8s.io', 'volumesnapshotclasses', READ),
  rule('groupsnapshot.storage.k8s.io', 'volumegroupsnapshotclasses', READ),
];

const RETAINED_RULES = [
  rule('', 'persistentvolumes', [...READ, 'patch']),
  rule('snapshot.storage.k8s.io', 'volumesnapshotcontents', [...READ, 'patch', 'delete']),
  rule('groupsnapshot.storage.k8s.io', 'volumegroupsnapshotcontents', [...READ, 'patch', 'delete']),
];

/** Throws OrdinalError `ORD_INTEGRATION`. */
export function backupScheduleObjects(wanted: BackupSchedule): object[] {
  const plan = planOf(wanted);
  const { name, scratch, location } = plan;
  const { set, flags, maxAge, keySecret } = wanted;
  const about = [location, set, `--namespace=${plan.namespace}`];
  const backup = ['backup', ...about, ...flags.helper, ...flags.backup];
  if (keySecret) backup.push('--recipients-file=/keys/recipients');
  const verify = ['backup', 'verify', ...about, `--new-namespace=${scratch}`];
  verify.push(
    ...flags.helper,
    ...flags.verify,
    ...(keySecret ? ['--identity=/keys/identity'] : []),
  );
  // Old backups are deleted only after the new one has passed.
  const steps = scratch
    ? { backup, verify: [...verify, ...flags.retention] }
    : { backup: [...backup, ...flags.retention] };
  const check = ['backup', 'list', ...about, `--max-age=${maxAge}`, ...flags.retention];
  if (scratch) check.push('--verified');
  return [
    ...permissionsOf(plan),
    cronJobOf(plan, `${name}-backup`, steps),
    cronJobOf({ ...plan, schedule: '17 * * * *', keySecret: undefined }, name + AGE_CHECK, {
      check,
    }),
  ];
}

type Plan = ReturnType<typeof planOf>;

function planOf(wanted: BackupSchedule) {
  const { target, set, verify } = wanted;
  const claim = /^pvc\/([a-z0-9][a-z0-9.-]*)$/.exec(target)?.[1];
  if (claim === undefined && !/^s3:\/\/[A-Za-z0-9]/.test(target)) {
    throw refusal(`a Job cannot write to ${target}`, 'specify s3://bucket/prefix or pvc/NAME');
  }
  const [, type, own] = /^([a-z][a-z0-9.-]*)\/([a-z0-9][a-z0-9.-]*)$/.exec(set) ?? [];
  if (type === undefined || own === undefined) {
    throw refusal(`"${set}" is not the name of an application`, 'specify sts/web or oset/web');
  }
  const isNamespace = /^(ns|namespaces?)$/.test(type);
  const isWide = isNamespace || /^(release|helm)$/.test(type);
  const namespace = isNamespace ? own : wanted.namespace;
  const name = own.replaceAll('.', '-');
  if (!verify && wanted.flags.verify.length > 0) {
    throw refusal('--no-verify starts no copy', 'omit --run, --run-in and --without-isolation');
  }
  const has = (flag: string) => wanted.flags.verify.some((one) => one.startsWith(`${flag}=`));
  if (has('--run-in') && !has('--run')) throw refusal('--run-in needs a command', 'add --run');
  // The name of a namespace may be too long to appear twice.
  const scratch = verify ? `${namespace}-${isNamespace ? 'backup' : name}-verify` : undefined;
  if (
    (name + AGE_CHECK).length > CRON_JOB_NAME_MAX ||
    (scratch ?? '').length > NAMESPACE_NAME_MAX
  ) {
    throw refusal(`the names that follow from ${set} are too long`, 'use `ordinal example backup`');
  }
  const location = claim === undefined ? target : '/backups/scheduled/';
  return { ...wanted, namespace, name, claim, location, scratch, isWide };
}

const refusal = (message: string, action: string) =>
  new OrdinalError('ORD_INTEGRATION', message, { action });

function permissionsOf(plan: Plan): object[] {
  const { namespace, scratch, pullSecret, podSecurity } = plan;
  const [name, apiVersion] = [`${plan.name}-backup`, `${RBAC}/v1`];
  const [metadata, wide] = [
    { name, namespace },
    { name: `ordinal-backup:${namespace}:${plan.name}` },
  ];
  const binding = (kind: string, role: string) => ({
    roleRef: { apiGroup: RBAC, kind, name: role },
    subjects: [{ kind: 'ServiceAccount', name, namespace }],
  });
  const stops = plan.flags.backup.includes('--without-snapshots');
  const rules = [
    ...(plan.isWide ? [rule('*', '*', ['list']), ...SET_RULES] : SET_RULES),
    ...HELPER_RULES,
    ...(stops ? [rule('', 'pods/eviction', ['create']), rule('', 'pods', ['watch'])] : []),
  ];
  const labels = {
    [SCRATCH_LABEL]: 'true',
    ...(podSecurity && { 'pod-security.kubernetes.io/enforce': podSecurity }),
  };
  const ofScratch = [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: scratch, labels } },
    {
      apiVersion,
      kind: 'RoleBinding',
      metadata: { name, namespace: scratch },
      ...binding('ClusterRole', 'admin'),
    },
  ];
  const imagePullSecrets = pullSecret && [{ name: pullSecret }];
  return [
    {
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata,
      ...(imagePullSecrets && { imagePullSecrets }),
    },
    { apiVersion, kind: 'Role', metadata, rules },
    { apiVersion, kind: 'RoleBinding', metadata, ...binding('Role', name) },
    {
      apiVersion,
      kind: 'ClusterRole',
      metadata: wide,
      rules: [...CLASS_RULES, ...(plan.deleteRetained ? RETAINED_RULES : [])],
    },
    {
      apiVersion,
      kind: 'ClusterRoleBinding',
      metadata: wide,
      ...binding('ClusterRole', wide.name),
    },
    ...(scratch ? ofScratch : []),
  ];
}

/** `steps` has the arguments of each container, in the order in which they run. */
function cronJobOf(
  plan: Plan,
  name: string,
  steps: Readonly<Record<string, string[] | undefined>>,
): object {
  const { namespace, image, schedule, claim, s3Secret, keySecret } = plan;
  const volumes = [
    ...(claim ? [{ name: 'backups', persistentVolumeClaim: { claimName: claim } }] : []),
    ...(keySecret ? [{ name: 'keys', secret: { secretName: keySecret } }] : []),
  ];
  const containers = Object.entries(steps).map(([step, args = []]) => ({
    name: step,
    image,
    // Kubernetes would expand `$(NAME)`, and turn `$$` into `$`.
    args: args.map((word) => word.replaceAll(/\$(?=[$(])/g, () => '$$')),
    ...(s3Secret && { envFrom: [{ secretRef: { name: s3Secret } }] }),
    resources: { requests: { cpu: '100m', memory: '256Mi' }, limits: { cpu: '2', memory: '1Gi' } },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: volumes.map((volume) => ({ name: volume.name, mountPath: `/${volume.name}` })),
  }));
  const pod = {
    serviceAccountName: `${plan.name}-backup`,
    restartPolicy: 'Never',
    terminationGracePeriodSeconds: 120,
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 65_534,
      fsGroup: 65_534,
      fsGroupChangePolicy: 'OnRootMismatch',
      seccompProfile: { type: 'RuntimeDefault' },
    },
    initContainers: containers.slice(0, -1),
    containers: containers.slice(-1),
    volumes,
  };
  // A retry would take another backup.
  const jobTemplate = { spec: { backoffLimit: 0, template: { spec: pod } } };
  const spec = { schedule, concurrencyPolicy: 'Forbid', jobTemplate };
  return { apiVersion: 'batch/v1', kind: 'CronJob', metadata: { name, namespace }, spec };
}
