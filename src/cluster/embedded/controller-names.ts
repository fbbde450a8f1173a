// The names of the controllers, and which of them a `--controllers` list selects.
import { OPERATOR_NAMES } from '../../core/api/ordinal/operator-names.ts';
import { OrdinalError } from '../../core/base/errors.ts';

/**
 * The controllers of controllers.ts, named as in the Kubernetes controller manager without
 * `-controller`.
 */
export const OWN_CONTROLLERS = [
  'scheduler',
  'persistentvolume-binder',
  'persistentvolume-attach-detach',
  'volumesnapshot',
  'volumegroupsnapshot',
  'statefulset',
  'ordinalset',
  'deployment',
  'replicaset',
  'replicationcontroller',
  'job',
  'ttl-after-finished',
  'cronjob',
  'daemonset',
  'horizontal-pod-autoscaler',
  'breakage',
  'ephemeral-volume',
  'endpoints',
  'endpointslice-mirroring',
  'endpointslice',
  'garbage-collector',
  'namespace',
  'persistentvolumeclaim-protection',
  'persistentvolume-protection',
  'volumeattributesclass-protection',
  'node-lifecycle',
  'taint-eviction',
  'disruption',
  'pod-garbage-collector',
  'resourcequota',
  'serviceaccount',
  'serviceaccount-token',
  'certificatesigningrequest-approving',
  'certificatesigningrequest-cleaner',
  'certificatesigningrequest-signing',
  'clusterrole-aggregation',
  'root-ca-certificate-publisher',
  'validatingadmissionpolicy-status',
] as const;

/** These controllers also proxy requests. http-routing.ts starts them. */
const HTTP_CONTROLLERS = ['ingress', 'gateway'];

/** Controllers that are started elsewhere, such as by operators.ts and links.ts. */
export const SEPARATELY_STARTED_CONTROLLERS: readonly string[] = [
  ...HTTP_CONTROLLERS,
  'serviceimport',
  ...OPERATOR_NAMES,
];

const controllerNames: readonly string[] = [...OWN_CONTROLLERS, ...SEPARATELY_STARTED_CONTROLLERS];

/**
 * The controllers that `*` omits in a cluster without embedded nodes. In such a cluster, the client
 * that simulates the nodes also binds the pods.
 */
const FOR_NODES: ReadonlySet<string> = new Set([
  'scheduler',
  'volumesnapshot',
  'volumegroupsnapshot',
  'breakage',
  'serviceimport',
  ...HTTP_CONTROLLERS,
  ...OPERATOR_NAMES,
]);

/**
 * Reads a list in Kubernetes' form: `*` enables all controllers, `name` enables one and `-name`
 * disables one. The empty list runs none. Throws OrdinalError `ORD_CONTROLLERS` for an unknown
 * name.
 */
export function selectControllers(
  list: string,
  { hasNodes }: { hasNodes: boolean },
): ReadonlySet<string> {
  const entries = list
    .split(',')
    .map((entry) => entry.trim().replace(/-controller$/, ''))
    .filter((entry) => entry !== '');
  for (const entry of entries) {
    const name = entry.replace(/^-/, '');
    if (name === '*' || controllerNames.includes(name)) continue;
    throw new OrdinalError('ORD_CONTROLLERS', `there is no controller named "${name}"`, {
      action: `the known controllers are *, ${controllerNames.join(', ')}`,
    });
  }
  const everything = controllerNames.filter((name) => hasNodes || !FOR_NODES.has(name));
  const all = entries.includes('*') ? everything : [];
  const selected = new Set([...all, ...entries.filter((entry) => controllerNames.includes(entry))]);
  for (const entry of entries) if (entry.startsWith('-')) selected.delete(entry.slice(1));
  return selected;
}
