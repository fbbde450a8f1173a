// Finds the Released volumes that still have the data of the PVCs that a restore is about to fill,
// and writes the commands that use that data instead. Pure.
import type {
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../../../core/api/generated/types.ts';
import {
  controllerOf,
  isTerminating,
  keyOf,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { commandOf, commandLines } from '../../../../core/base/pure/command.ts';
import { reserveCommand } from '../../../../core/volume-guard/plan/judge-emptiness.ts';
import { timeOfName } from '../../format/backup-format.ts';
import { claimWorkloads } from '../../objects/claim-workloads.ts';
import { hasUnfinishedCopy, ownVolumeOf } from '../../objects/plan/own-volume.ts';

export interface ReleasedVolume {
  readonly claim: PersistentVolumeClaim;
  readonly volume: string;
}

/** Leaves out a volume that the restore binds again, or that was released before the backup. */
export function releasedVolumes(
  claims: readonly PersistentVolumeClaim[],
  { volumes, backup }: { readonly volumes: readonly PersistentVolume[]; readonly backup: string },
): ReleasedVolume[] {
  const released = volumes.filter(
    (volume) =>
      volume.status?.phase === 'Released' &&
      volume.spec?.persistentVolumeReclaimPolicy === 'Retain' &&
      !isTerminating(volume) &&
      !hasUnfinishedCopy(volume),
  );
  return claims.flatMap((claim) => {
    const isOfClaim = ({ spec, status }: PersistentVolume) =>
      keyOf({ metadata: { ...spec?.claimRef } }) === keyOf(claim) &&
      (spec?.claimRef?.uid === uidOf(claim) ||
        !(Date.parse(status?.lastPhaseTransitionTime ?? '') < timeOfName(backup)));
    const former = released.filter(isOfClaim);
    if (former.length === 0) return [];
    const own = ownVolumeOf(claim, volumes);
    return former
      .filter((volume) => volume !== own)
      .map((volume) => ({ claim, volume: nameOf(volume) }));
  });
}

const factText = ({ claim, volume }: ReleasedVolume) =>
  `PersistentVolume ${volume} is Released, and still has the data of PVC ${keyOf(claim)}, which may be newer than the backup`;

/** For a PVC that does not exist yet. */
export const reserveVolumeAdvice = (released: ReleasedVolume) =>
  `${factText(released)}. To use that data instead, run this before the restore, which then keeps it:${commandLines([reserveCommand(released.claim, released.volume)])}`;

/** For a PVC that has another volume. `objects` are those of the backup. */
export function swapVolumeAdvice(
  released: ReleasedVolume,
  objects: readonly KubernetesObject[],
): string {
  const name = nameOf(released.claim);
  const namespace = namespaceOf(released.claim);
  const stored = objects.filter((object) => namespaceOf(object) === namespace);
  const users = claimWorkloads([name], { live: [], stored, pods: [] }).map(({ object }) => object);
  const isScalable = (user: KubernetesObject) =>
    /^(StatefulSet|OrdinalSet|Deployment)$/.test(user.kind) && !controllerOf(user);
  const scaled = users.filter(isScalable) as AnySet[];
  const change = (verb: string, user: AnySet, ...rest: string[]) =>
    commandOf(
      'kubectl',
      verb,
      `${user.kind.toLowerCase()}/${nameOf(user)}`,
      '-n',
      namespace,
      ...rest,
    );
  const reassign = (from: string, to: string) =>
    commandOf('ordinal', 'reassign', from, '--to', to, '-n', namespace);
  const retaining = '{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Retain"}}}';
  const commands = [
    ...scaled
      .filter(({ spec }) => spec?.persistentVolumeClaimRetentionPolicy?.whenScaled === 'Delete')
      .map((user) => change('patch', user, '--type', 'merge', '-p', retaining)),
    ...scaled.map((user) => change('scale', user, '--replicas', '0')),
    reassign(`pvc/${name}`, `${name}-replaced`),
    reassign(`pv/${released.volume}`, name),
    ...scaled.map((user) => change('scale', user, '--replicas', `${user.spec?.replicas ?? 1}`)),
  ];
  // Scaling a set down would make its members leave the database.
  const isByHand = scaled.length < users.length || scaled.some(({ spec }) => spec?.hooks?.leave);
  const steps = isByHand ? commands.filter(({ program }) => program === 'ordinal') : commands;
  return `${factText(released)}. To use that data instead, ${isByHand ? 'stop the pods that use the PVC, and ' : ''}run:${commandLines(steps)}`;
}
