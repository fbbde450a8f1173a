// Finds PVCs whose deletion has begun, and those that `helm uninstall` deletes with their data.
import {
  isTerminating,
  nameOf,
  namespaceOf,
  controllerOf,
} from '../../../../core/api/meta/object.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import type { Step } from '../../../lint/plan/finding.ts';
import { kindAndNameOf, listText } from '../../../lint/plan/object-names.ts';
import { deletesClaimsOnScaleDown } from '../../../owners/plan/deleters.ts';
import { isRetained } from '../../../owners/plan/storage.ts';
import { reclaimCommand } from '../commands.ts';
import type { AuditRule } from '../finding.ts';
import { isAnyUnread } from '../inventory.ts';
import { isBound, isTemporary, type Volume } from '../volume.ts';

const policyOf = ({ persistent }: Volume) => persistent?.spec?.persistentVolumeReclaimPolicy;

const retainStep = ({ claim }: Volume, how: string): Step => ({
  how,
  commands: [reclaimCommand(claim.spec?.volumeName ?? '', 'Retain')],
});

const fateText = (volume: Volume) =>
  policyOf(volume) === undefined
    ? 'with most storage classes also its data'
    : `also its data, because the reclaim policy is ${policyOf(volume)}`;

export const terminatingClaimsRule: AuditRule = ({ volumes, inventory }) =>
  volumes
    .filter((volume) => isTerminating(volume.claim) && isBound(volume) && !isTemporary(volume))
    .filter(({ pods }) => pods.length > 0 || isAnyUnread(inventory, ['pods']))
    .map((volume) => {
      const { claim, pods } = volume;
      const stays = isRetained(volume.persistent);
      const holders = listText(pods.map((pod) => `pod ${nameOf(pod)}`)) || 'a pod';
      const then = stays
        ? 'The next restart removes the PVC, and the application does not find its retained volume again.'
        : `The next restart removes the PVC, and ${fateText(volume)}.`;
      const place = ['-n', namespaceOf(claim)];
      const reassign = quotedCommand(
        'ordinal',
        'reassign',
        `pv/${claim.spec?.volumeName}`,
        '--to',
        nameOf(claim),
        ...place,
      );
      const finish = quotedCommand('kubectl', 'delete', 'pod', ...pods.map(nameOf), ...place);
      const isOrphaned =
        pods.length > 0 &&
        volume.workloads.length === 0 &&
        pods.every((pod) => isTerminating(pod) || !controllerOf(pod));
      const keepOthers = deletesClaimsOnScaleDown(volume.set)
        ? 'Change whenScaled of its set to Retain, or the next step deletes the PVCs of all members. '
        : '';
      const rebind = {
        how: isOrphaned
          ? `A deletion cannot be undone. No workload is left, so finish it with ${finish}. To use the data again, then run ${reassign}.`
          : `A deletion cannot be undone. ${keepOthers}Scale its workload to zero, wait until the PVC is gone, run ${reassign}, and scale up again.`,
      };
      const retain = retainStep(volume, 'First, before any pod stops, keep the volume:');
      return {
        rule: 'pvc-terminating',
        severity: 'error',
        object: claim,
        message: `This PVC was deleted, and only ${holders} still holds it. ${then}`,
        steps: stays ? [rebind] : [retain, rebind],
      };
    });

export const deletedOnUninstallRule: AuditRule = ({ volumes }) =>
  volumes.filter(isBound).flatMap((volume) => {
    const {
      claim,
      set,
      deleters: { inRelease },
    } = volume;
    if (!inRelease) return [];
    const isDirect = inRelease === claim || inRelease === set;
    const edit =
      inRelease === set
        ? "In the chart's values, set persistentVolumeClaimRetentionPolicy.whenDeleted of its set to Retain."
        : `Give ${isDirect ? 'it' : kindAndNameOf(inRelease)} the annotation helm.sh/resource-policy: keep through the chart.`;
    const what = isDirect ? 'this PVC' : `${kindAndNameOf(inRelease)}, with it this PVC`;
    return {
      rule: 'pvc-deleted-on-uninstall',
      severity: 'warning',
      object: claim,
      related: [...volume.workloads, inRelease],
      message: `\`helm uninstall\` deletes ${what}, and ${fateText(volume)}.`,
      steps: [{ how: edit }, retainStep(volume, 'Or let the volume outlive the PVC:')],
    };
  });
