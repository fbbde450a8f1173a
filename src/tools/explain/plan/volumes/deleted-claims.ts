// Explains a deleted PVC: a running pod first keeps it terminating, and then its volume may be
// retained.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import { asLoss, asWarning, type Concern } from '../../../../core/base/pure/concern.ts';
import { OLD_VOLUME_ANNOTATION } from '../../../../statefulset/controller/plan/claims.ts';
import type { ClusterFacts } from '../facts.ts';

/** A terminating PVC disappears when `pods` stop. That is a loss, unless its volume is retained. */
export function terminatingClaimWarnings(
  claims: readonly PersistentVolumeClaim[],
  pods: string,
  volumes: ClusterFacts['volumes'] = [],
): Concern[] {
  return claims.filter(isTerminating).map((claim) => {
    const name = claim.spec?.volumeName ?? '';
    const fate = isRetained(claim, volumes)
      ? `Its volume ${name} is retained, but no new pod gets it until you run ${quotedCommand('ordinal', 'reassign', `pv/${name}`, '--to', nameOf(claim), '-n', namespaceOf(claim))}`
      : `Its data is deleted with it, unless you first set the reclaim policy of PersistentVolume ${name} to Retain`;
    const concernOf = isRetained(claim, volumes) ? asWarning : asLoss;
    return concernOf(
      'claim-being-deleted',
      `PVC ${nameOf(claim)} is being deleted, and exists only until this change stops ${pods}. ${fate}.`,
    );
  });
}

export const isRetained = (
  { spec }: PersistentVolumeClaim,
  volumes: NonNullable<ClusterFacts['volumes']>,
) =>
  volumes.find((volume) => nameOf(volume) === spec?.volumeName)?.spec
    ?.persistentVolumeReclaimPolicy === 'Retain';

/**
 * Names the retained volumes whose deleted PVC matches `isMeant`, and says how to get each back.
 */
export function notesOnReleasedVolumes(
  namespace: string,
  isMeant: (claim: string) => boolean,
  { releasedVolumes = [], claims = [] }: ClusterFacts,
): string[] {
  return releasedVolumes.flatMap((volume) => {
    const { name = '', namespace: place } = volume.spec?.claimRef ?? {};
    if (place !== namespace || !isMeant(name)) return [];
    const present = claims.find(
      (claim) => nameOf(claim) === name && namespaceOf(claim) === namespace,
    );
    // A migration has copied this volume, and keeps it only until the member works (OS-406).
    const [migrated] = present?.metadata.annotations?.[OLD_VOLUME_ANNOTATION]?.split(' ') ?? [];
    if (migrated === nameOf(volume)) return [];
    const reassign = (from: string, to: string) =>
      quotedCommand('ordinal', 'reassign', from, '--to', to, '-n', namespace);
    const back = reassign(`pv/${nameOf(volume)}`, name);
    const how =
      present?.status?.phase === 'Bound'
        ? `stop the pods that use the new PVC, keep its data with ${reassign(`pvc/${name}`, `${name}-newer`)}, and run ${back}`
        : `run ${back}`;
    return `PersistentVolume ${nameOf(volume)} is Released, and has the data of an earlier PVC ${name}. To use that data again, ${how}`;
  });
}
