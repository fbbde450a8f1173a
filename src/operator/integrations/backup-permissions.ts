// The account of a backup schedule, its permissions, and the namespace in which it verifies.
import { SCRATCH_LABEL } from '../../core/api/ordinal/restore-marks.ts';
import type { SchedulePlan } from './backup-schedule-plan.ts';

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

/** The log of a Redis that cannot be asked shows whether it can save when it is stopped. */
const STOP_RULES = [
  rule('', 'pods/eviction', ['create']),
  rule('', 'pods', ['watch']),
  rule('', 'pods/log', ['get']),
];

const CLASS_RULES = [
  rule('storage.k8s.io', 'storageclasses', READ),
  rule('snapshot.storage.k8s.io', 'volumesnapshotclasses', READ),
  rule('groupsnapshot.storage.k8s.io', 'volumegroupsnapshotclasses', READ),
];

/** A backup stops no member whose volume is tied to a node that takes no new pods. */
const PLACEMENT_RULES = [rule('', 'nodes', READ), rule('', 'persistentvolumes', ['get'])];

const RETAINED_RULES = [
  rule('', 'persistentvolumes', [...READ, 'patch']),
  rule('snapshot.storage.k8s.io', 'volumesnapshotcontents', [...READ, 'patch', 'delete']),
  rule('groupsnapshot.storage.k8s.io', 'volumegroupsnapshotcontents', [...READ, 'patch', 'delete']),
];

export function permissionsOf(plan: SchedulePlan): object[] {
  const { namespace, scratch, pullSecret } = plan;
  const name = `${plan.name}-backup`;
  const apiVersion = `${RBAC}/v1`;
  const metadata = { name, namespace };
  const wide = { name: `ordinal-backup:${namespace}:${plan.name}` };
  const binding = (kind: string, role: string) => ({
    roleRef: { apiGroup: RBAC, kind, name: role },
    subjects: [{ kind: 'ServiceAccount', name, namespace }],
  });
  const stops = plan.flags.backup.some((flag) =>
    /^--(without-snapshots|allow-downtime)$/.test(flag),
  );
  const rules = [
    ...(plan.isWide ? [rule('*', '*', ['list']), ...SET_RULES] : SET_RULES),
    ...HELPER_RULES,
    ...(stops ? STOP_RULES : []),
  ];
  const isOfCluster = plan.set === undefined;
  const recording = { ...rule('batch', 'cronjobs', ['patch']), resourceNames: [name] };
  // A whole-cluster schedule defaults to `baseline`, because its scratch namespace runs the
  // workloads of all tenants.
  const podSecurity = plan.podSecurity ?? (isOfCluster ? 'baseline' : undefined);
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
    { apiVersion, kind: 'Role', metadata, rules: isOfCluster ? [recording] : rules },
    { apiVersion, kind: 'RoleBinding', metadata, ...binding('Role', name) },
    {
      apiVersion,
      kind: 'ClusterRole',
      metadata: wide,
      rules: [
        ...(isOfCluster ? [...rules, rule('', 'persistentvolumes', READ)] : []),
        ...CLASS_RULES,
        ...(stops ? PLACEMENT_RULES : []),
        ...(plan.deleteRetained ? RETAINED_RULES : []),
      ],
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
