// The commands that bring the data of a PVC to another StorageClass, under the same name.
import { claimNames } from '../../../core/api/core/volume/claims-of-pod.ts';
import type { FieldChange } from '../../../core/api/meta/changed-fields.ts';
import { helmReleaseOf } from '../../../core/api/meta/helm-release.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { isClaimOfSet } from '../../../core/api/ordinal/members.ts';
import { commandOf, type Command } from '../../../core/base/pure/command.ts';

interface OtherClass {
  readonly storageClass: string;
  /** The Helm release that is to adopt the new PVC. */
  readonly release?: string | undefined;
}

/** The name under which the PVC with the old class is kept. */
export const formerNameOf = (claim: KubernetesObject) => `${nameOf(claim)}-old`;

/** No pod may use the PVC. Each command must succeed before the next one runs. */
export function otherClassCommands(
  claim: KubernetesObject,
  { storageClass, release }: OtherClass,
): Command[] {
  const name = nameOf(claim);
  const namespace = namespaceOf(claim);
  const ordinal = (...args: string[]) =>
    commandOf('ordinal', ...args, ...(namespace === '' ? [] : ['-n', namespace]));
  const folder = `./backup-of-${name}/`;
  const copy = `${name}-new`;
  const adoption = release === undefined ? [] : ['--release', release];
  return [
    ordinal('backup', folder, `pvc/${name}`),
    ordinal('restore', folder, `pvc/${name}`, '--new-name', copy, '--storage-class', storageClass),
    ordinal('reassign', `pvc/${name}`, '--to', formerNameOf(claim)),
    ordinal('reassign', `pvc/${copy}`, '--to', name, ...adoption),
  ];
}

/** The class that the rejected changes of a PVC ask for, if they ask for nothing else. */
export function wantedClassOf(rejected: readonly FieldChange[]): string | undefined {
  const others = rejected.filter(({ field }) => field !== 'spec.resources.requests.storage');
  const { field, to } = (others.length === 1 ? others[0] : undefined) ?? {};
  return field === 'spec.storageClassName' && typeof to === 'string' && to !== '' ? to : undefined;
}

interface ScaledCopy {
  readonly storageClass: string;
  /** The Deployments and sets of the namespace. */
  readonly workloads: readonly KubernetesObject[];
}

/** Scales the PVCs' workloads to zero, gives the PVCs the class, and scales them up again. */
export function otherClassWithStops(
  claims: readonly KubernetesObject[],
  { storageClass, workloads }: ScaledCopy,
): Command[] {
  const users = (workloads as AnySet[]).filter((workload) =>
    claims.some((claim) => usesClaim(workload, nameOf(claim))),
  );
  return [
    ...users.flatMap(stopCommands),
    ...claims.flatMap((claim) =>
      otherClassCommands(claim, { storageClass, release: helmReleaseOf(claim) }),
    ),
    ...users.flatMap(startCommands),
  ];
}

export function usesClaim(workload: KubernetesObject, claim: string): boolean {
  const { template } = (workload as AnySet).spec ?? {};
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: {}, spec: template?.spec };
  return claimNames(pod).includes(claim) || isClaimOfSet(workload, claim);
}

const kubectl = (verb: string, workload: AnySet, ...rest: string[]) =>
  commandOf(
    'kubectl',
    verb,
    `${workload.kind.toLowerCase()}/${nameOf(workload)}`,
    '-n',
    namespaceOf(workload),
    ...rest,
  );

/** The command that sets `whenScaled`, for a set whose scale-down would delete its PVCs. */
function retention(workload: AnySet, whenScaled: string): Command[] {
  if (workload.spec?.persistentVolumeClaimRetentionPolicy?.whenScaled !== 'Delete') return [];
  const patch = JSON.stringify({ spec: { persistentVolumeClaimRetentionPolicy: { whenScaled } } });
  return [kubectl('patch', workload, '--type=merge', '-p', patch)];
}

function stopCommands(workload: AnySet): Command[] {
  const labels = Object.entries(workload.spec?.selector.matchLabels ?? {});
  const selector = labels.map((label) => label.join('=')).join(',');
  const place = ['-l', selector, '-n', namespaceOf(workload)];
  return [
    ...retention(workload, 'Retain'),
    kubectl('scale', workload, '--replicas=0'),
    ...(selector
      ? [commandOf('kubectl', 'wait', 'pod', ...place, '--for=delete', '--timeout=10m')]
      : []),
  ];
}

const startCommands = (workload: AnySet): Command[] => [
  kubectl('scale', workload, `--replicas=${workload.spec?.replicas ?? 1}`),
  ...retention(workload, 'Delete'),
];
