// The order in which objects are restored: what others depend on comes first, and what would create
// PVCs of its own, or refuse other objects, comes after the data. Pure.
import { groupKindOf } from '../../../../core/api/meta/group-kind.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { isCustom, databaseKindOf } from '../../../catalog/plan/judge-recovery.ts';
import { hasFixedAddress } from '../../objects/fixed-addresses.ts';

const FIRST = [
  '/Namespace',
  'apiextensions.k8s.io/CustomResourceDefinition',
  'scheduling.k8s.io/PriorityClass',
  'storage.k8s.io/StorageClass',
  '/ServiceAccount',
  '/Secret',
  '/ConfigMap',
];
/** The kinds whose controllers create pods. */
const WORKLOADS = /^(apps|batch)\/|^\/(Pod|ReplicationController)$/;
/**
 * The kinds that are restored last, because they can reject objects that are created after them.
 * For example, the backed-up objects may exceed a quota that was added later.
 */
const GATES = /^(admissionregistration|apiregistration)\.k8s\.io\/|^\/ResourceQuota$/;

export interface RestoreSteps {
  readonly before: readonly KubernetesObject[];
  readonly claims: readonly KubernetesObject[];
  readonly after: readonly KubernetesObject[];
}

export function restoreSteps(objects: readonly KubernetesObject[]): RestoreSteps {
  const ranked = objects
    .map((object) => ({ object, rank: rankOf(object) }))
    .toSorted((left, right) => left.rank - right.rank);
  const between = (least: number, most: number) =>
    ranked.filter(({ rank }) => rank >= least && rank <= most).map(({ object }) => object);
  const claimRank = FIRST.length + 1;
  return {
    before: between(0, claimRank - 1),
    claims: between(claimRank, claimRank),
    after: between(claimRank + 1, Infinity),
  };
}

function rankOf(object: KubernetesObject): number {
  const kind = groupKindOf(object);
  const rank = FIRST.indexOf(kind);
  if (rank >= 0) return rank;
  // Another Service could otherwise be assigned its address.
  if (hasFixedAddress(object)) return FIRST.length - 1;
  if (kind === '/PersistentVolumeClaim') return FIRST.length + 1;
  // PersistentVolumes come after PVCs, so that a restored PVC cannot bind to an unbound volume from
  // the backup, which may contain data.
  if (kind === '/PersistentVolume') return FIRST.length + 2;
  // Operators begin to work when they see their objects.
  if (isCustom(object)) return FIRST.length + (databaseKindOf(object)?.after ? 3 : 2);
  if (WORKLOADS.test(kind)) return FIRST.length + 3;
  return GATES.test(kind) ? FIRST.length + 4 : FIRST.length;
}
