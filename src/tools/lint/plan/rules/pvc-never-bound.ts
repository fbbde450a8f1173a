// Finds pods that skip the scheduler with `nodeName`, while their PVCs wait for it.
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  StorageClass,
} from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { ordinalsOf } from '../../../../core/api/ordinal/members.ts';
import { memberTemplate } from '../../../../core/api/ordinal/overrides.ts';
import { waitsForConsumer } from '../../../../core/api/storage/match-volume.ts';
import {
  objectInNamespaceOf,
  podWorkloadOf,
  type Workload,
} from '../../../catalog/plan/data/workload.ts';
import { objectsOfKind, type Application } from '../application.ts';
import type { Change, Rule } from '../change.ts';
import type { Problem } from '../finding.ts';
import { listText } from '../object-names.ts';

export const pvcNeverBound: Rule = (change) =>
  workloadsOf(change.after).flatMap((workload): Problem[] => {
    const waiting = pinnedClaimsOf(workload).flatMap((pinned) => {
      const claim = unboundClaim(pinned, workload, change);
      const waits = claim && waitsForScheduler(claim, change);
      return claim && waits !== false ? { ...pinned, isCertain: waits === true } : [];
    });
    const [first] = waiting;
    if (!first) return [];
    const isCertain = waiting.some((claim) => claim.isCertain);
    const named = waiting.filter((claim) => claim.isCertain === isCertain).map(({ name }) => name);
    const condition = isCertain
      ? 'The StorageClass has volumeBindingMode: WaitForFirstConsumer, so'
      : 'If the StorageClass has volumeBindingMode: WaitForFirstConsumer, as most do,';
    const message = `With nodeName, the pods skip the scheduler. ${condition} the PVC ${listText(named)} is never bound, and its pod never starts.`;
    const how = `Replace nodeName with nodeSelector: {kubernetes.io/hostname: ${first.node}}.`;
    const severity = isCertain ? 'error' : 'warning';
    return [{ severity, object: workload.object, message, steps: [{ how }] }];
  });

const workloadsOf = (application: Application) => [
  ...application.workloads.values(),
  ...objectsOfKind(application, 'Job').map(podWorkloadOf),
];

/** Whether the rule needs the cluster's StorageClasses. */
export const hasPinnedClaims = (application: Application) =>
  workloadsOf(application).some((workload) => pinnedClaimsOf(workload).length > 0);

interface PinnedClaim {
  readonly name: string;
  readonly node: string;
  readonly template: PersistentVolumeClaim | undefined;
}

function pinnedClaimsOf({ object, pod, disks, replicas }: Workload): PinnedClaim[] {
  const set: AnySet = object;
  if (replicas === 0 || !(pod.nodeName || set.spec?.overrides)) return [];
  const ordinals = set.spec?.overrides ? ordinalsOf(set) : [];
  const nodeAt = (ordinal: number | undefined) =>
    ordinal === undefined
      ? pod.nodeName
      : memberTemplate(set, ordinal, set.spec?.template ?? {}).spec?.nodeName;
  return disks.flatMap(({ claims, template }) =>
    claims.flatMap((name, index) => {
      const node = nodeAt(template && ordinals[index]);
      return node ? { name, node, template } : [];
    }),
  );
}

/** Undefined for a PVC that is bound, that gets a volume in another way, or that is not known. */
function unboundClaim({ name, template }: PinnedClaim, workload: Workload, change: Change) {
  const { before, after, renders } = change;
  const key = `${workload.namespace}/${name}`;
  const hasScheduledUser = ({ users }: Application) =>
    users.get(key)?.some((user) => !pinnedClaimsOf(user).some((claim) => claim.name === name));
  if (hasScheduledUser(after) || (!renders.liveClaims && hasScheduledUser(before)))
    return undefined;
  const isReserved = objectsOfKind<PersistentVolume>(after, 'PersistentVolume').some(
    ({ spec }) => `${spec?.claimRef?.namespace}/${spec?.claimRef?.name}` === key,
  );
  const claim =
    renders.liveClaims?.get(key) ??
    objectInNamespaceOf<PersistentVolumeClaim>(after, workload, ['PersistentVolumeClaim', name]) ??
    template;
  const isPlaced = claim?.metadata.annotations?.['volume.kubernetes.io/selected-node'];
  return isReserved || isPlaced || claim?.spec?.volumeName ? undefined : claim;
}

/** Undefined if the StorageClass is not known. */
function waitsForScheduler({ spec }: PersistentVolumeClaim, { after, renders }: Change) {
  const name = spec?.storageClassName;
  if (name === '') return false;
  const classes = [
    ...objectsOfKind<StorageClass>(after, 'StorageClass'),
    ...(renders.liveClasses ?? []),
  ];
  const storageClass = classes.find((candidate) =>
    name === undefined
      ? candidate.metadata.annotations?.['storageclass.kubernetes.io/is-default-class'] === 'true'
      : nameOf(candidate) === name,
  );
  if (storageClass) return waitsForConsumer(storageClass);
  // A PVC of a class that the cluster lacks gets a hand-written volume at once, or none at all.
  return renders.liveClasses ? false : undefined;
}
