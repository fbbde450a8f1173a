// The commands that bring the data of a PVC to another StorageClass, under the same name.
import { claimNames } from '../../../core/api/core/volume/claims-of-pod.ts';
import type { FieldChange } from '../../../core/api/meta/changed-fields.ts';
import { helmReleaseOf } from '../../../core/api/meta/helm-release.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { isClaimOfSet } from '../../../core/api/ordinal/members.ts';
import { commandOf, type Command } from '../../../core/base/pure/command.ts';

/** The name under which the PVC with the old class is kept. */
export const formerNameOf = (claim: KubernetesObject) => `${nameOf(claim)}-old`;

/** The class that the rejected changes of a PVC ask for, if they ask for nothing else. */
export function wantedClassOf(rejected: readonly FieldChange[]): string | undefined {
  const others = rejected.filter(({ field }) => field !== 'spec.resources.requests.storage');
  const { field, to } = (others.length === 1 ? others[0] : undefined) ?? {};
  return field === 'spec.storageClassName' && typeof to === 'string' && to !== '' ? to : undefined;
}

interface OtherClass {
  readonly storageClass: string;
  /** The Deployments and sets of the namespace. */
  readonly workloads: readonly KubernetesObject[];
  /** The Helm release that is to adopt the new PVCs, if their annotations do not name it. */
  readonly release?: string | undefined;
}

/**
 * Scales the workloads of the PVCs to zero, copies the data, and scales them up again. Each command
 * must succeed before the next one runs.
 */
export function otherClassCommands(
  claims: readonly KubernetesObject[],
  { storageClass, workloads, release }: OtherClass,
): Command[] {
  const namespace = namespaceOf(claims[0] ?? {});
  const ordinal = (...args: string[]) => commandOf('ordinal', ...args, '-n', namespace);
  const users = (workloads as AnySet[]).filter((workload) =>
    claims.some((claim) => usesClaim(workload, nameOf(claim))),
  );
  const holder = users.find((user) => claims.every((claim) => usesClaim(user, nameOf(claim))));
  const folder = `./backup-of-${holder ? nameOf(holder) : namespace}/`;
  const copies = claims.map((claim) => {
    const name = nameOf(claim);
    const options = ['--new-name', `${name}-new`, '--storage-class', storageClass];
    return ordinal('restore', folder, `pvc/${name}`, ...options);
  });
  const swaps = claims.flatMap((claim) => {
    const name = nameOf(claim);
    const adopter = release ?? helmReleaseOf(claim);
    return [
      ordinal('reassign', `pvc/${name}`, '--to', formerNameOf(claim)),
      ordinal(
        'reassign',
        `pvc/${name}-new`,
        '--to',
        name,
        ...(adopter ? ['--release', adopter] : []),
      ),
    ];
  });
  return [
    ...users.flatMap(stopCommands),
    ordinal('backup', folder, holder ? labelOf(holder) : `namespace/${namespace}`),
    ...copies,
    ...swaps,
    ...users.flatMap(startCommands),
  ];
}

/** The text before those commands. */
export const otherClassText = (claim: KubernetesObject) =>
  `Keep the old class, or copy the data to a new PVC, while no pod or Job uses it. Continue only while each command succeeds. PVC ${formerNameOf(claim)} keeps the old volume until you delete it:`;

const labelOf = (workload: AnySet) => `${workload.kind.toLowerCase()}/${nameOf(workload)}`;

export function usesClaim(workload: KubernetesObject, claim: string): boolean {
  const { template } = (workload as AnySet).spec ?? {};
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: {}, spec: template?.spec };
  return claimNames(pod).includes(claim) || isClaimOfSet(workload, claim);
}

const kubectl = (verb: string, workload: AnySet, ...rest: string[]) =>
  commandOf('kubectl', verb, labelOf(workload), '-n', namespaceOf(workload), ...rest);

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
