// Finds data that nothing uses: PVCs without pods, and PersistentVolumes without a PVC.
import type { PersistentVolume } from '../../../../core/api/generated/types.ts';
import { formatBinary } from '../../../../core/api/meta/byte-size.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { bytesOf, capacityOf } from '../../../../core/api/storage/volume-usage.ts';
import { kubectlInNamespaceOf } from '../../../lint/plan/commands.ts';
import type { Step } from '../../../lint/plan/finding.ts';
import { kindAndNameOf } from '../../../lint/plan/object-names.ts';
import { isRetained } from '../../../owners/plan/storage.ts';
import { reclaimCommand } from '../commands.ts';
import type { AuditedVolume, AuditRule } from '../finding.ts';
import { isAnyUnread, type Inventory } from '../inventory.ts';
import { isCustom } from '../operators.ts';
import {
  isBound,
  isLeftByMove,
  isTemporary,
  isUsed,
  CLAIM_USER_RESOURCES,
  releasedVolumesIn,
} from '../volume.ts';

export const isUnused = (volume: AuditedVolume, inventory: Inventory) =>
  isBound(volume) &&
  !volume.isStopped &&
  !volume.backups.isTarget &&
  !isUsed(volume) &&
  !isTemporary(volume) &&
  !isAnyUnread(inventory, CLAIM_USER_RESOURCES);

export const unusedClaimsRule: AuditRule = ({ volumes, inventory }) =>
  volumes
    .filter((volume) => isUnused(volume, inventory) && !isTerminating(volume.claim))
    .filter((volume) => !isLeftByMove(volume))
    .map((volume) => {
      const { claim, set } = volume;
      const owner = claim.metadata.ownerReferences?.find(({ name }) => name !== set?.metadata.name);
      const message = [
        `No pod, workload or CronJob uses this PVC of ${formatBinary(capacityOf(claim))}.`,
        set &&
          `A removed member of ${kindAndNameOf(set)} had it, and would get it again in a scale-up.`,
        owner &&
          `It belongs to ${owner.kind.toLowerCase()}/${owner.name}, which may need it again.`,
      ];
      return {
        rule: 'pvc-unused',
        severity: 'warning',
        object: claim,
        related: set ? [set] : [],
        message: message.filter(Boolean).join(' '),
        steps: [stepForUnused(volume)],
      };
    });

export const movedClaimsRule: AuditRule = ({ volumes }) =>
  volumes
    .filter((volume) => isLeftByMove(volume) && !isTerminating(volume.claim))
    .map(({ claim, set }) => ({
      rule: 'pvc-unused',
      severity: 'warning',
      object: claim,
      related: set ? [set] : [],
      message: `A move to another cluster has left this PVC of ${formatBinary(capacityOf(claim))} behind. Its data is outdated, and needs no backup here.`,
      steps: [
        {
          how: 'When you are sure that the set runs in the other cluster and will not return, delete it:',
          commands: [kubectlInNamespaceOf(claim, 'delete', `pvc/${nameOf(claim)}`)],
        },
      ],
    }));

/** Backup tools mount a repository only while they run, and do not always name it in an object. */
const NAMED_REPOSITORY = /backup|dump|restic|kopia|borg|volsync|(^|-)repo(sitory)?\d*(-|$)/;

function stepForUnused({ claim }: AuditedVolume): Step {
  if (claim.metadata.ownerReferences?.some(isCustom)) {
    return {
      how: 'Leave it to the operator of its owner. If it is kept on purpose, accept this finding.',
    };
  }
  if (NAMED_REPOSITORY.test(nameOf(claim))) {
    return { how: 'Its name suggests that it holds backups. If it does, accept this finding.' };
  }
  return {
    how: 'Only if nobody needs its data, delete it:',
    commands: [kubectlInNamespaceOf(claim, 'delete', `pvc/${nameOf(claim)}`)],
  };
}

export const releasedVolumesRule: AuditRule = ({ inventory }) =>
  releasedVolumesIn(inventory).map((object) => {
    const { namespace = '', name = '' } = object.spec?.claimRef ?? {};
    const size = formatBinary(bytesOf(object.spec?.capacity));
    const message = `This volume of ${size} still has the data of the deleted PVC ${namespace}/${name}.`;
    const reuse: Step = {
      how: 'To use the data again, bind it to a PVC that does not exist yet:',
      commands: [
        {
          program: 'ordinal',
          args: ['reassign', `pv/${nameOf(object)}`, '--to', name, '-n', namespace],
        },
      ],
    };
    return {
      rule: 'volume-released',
      severity: 'warning',
      object,
      message,
      steps: [reuse, removal(object)],
    };
  });

function removal(volume: PersistentVolume): Step {
  const isProvisioned = volume.metadata.annotations?.['pv.kubernetes.io/provisioned-by'];
  if (isProvisioned && isRetained(volume)) {
    return {
      how: 'Or, only if nobody needs the data, let its provisioner delete it:',
      commands: [reclaimCommand(nameOf(volume), 'Delete')],
    };
  }
  return {
    how: 'Or, only if nobody needs the data, delete it in the storage system, and then the object:',
    commands: [{ program: 'kubectl', args: ['delete', `pv/${nameOf(volume)}`] }],
  };
}
