// Finds volumes that have few free bytes or inodes.
import type { StorageClass } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import {
  bytesOf,
  capacityOf,
  percentagesOf,
  sharesFileSystem,
} from '../../../../core/api/storage/volume-usage.ts';
import type { Step } from '../../../lint/plan/finding.ts';
import { expandCommand } from '../../../owners/plan/expand-command.ts';
import type { AuditRule } from '../finding.ts';
import { listOf, type Inventory } from '../inventory.ts';
import type { Volume } from '../volume.ts';

const WARNING_PERCENT = 85;
const ERROR_PERCENT = 95;
const MIB = 2 ** 20;

export const nearlyFullRule: AuditRule = ({ volumes, inventory }) =>
  volumes.flatMap((volume) => {
    const { bytes = 0, inodes = 0 } = percentagesOf(volume.usage);
    const percent = Math.max(bytes, inodes);
    if (percent < WARNING_PERCENT) return [];
    const what = inodes > bytes ? 'inodes' : 'bytes';
    const isShared = sharesFileSystem(volume.claim, volume.usage);
    return {
      rule: 'volume-nearly-full',
      severity: percent < ERROR_PERCENT ? 'warning' : 'error',
      object: volume.claim,
      related: volume.workloads,
      message: isShared
        ? `It shares a file system with other data, and ${percent}% of the ${what} there are used.`
        : `${percent}% of its ${what} are used.`,
      steps: [isShared ? FREE_SHARED_SPACE : remedy(volume, inventory)],
    };
  });

const FREE_SHARED_SPACE: Step = {
  how: 'Free up space on that file system, or enlarge it. Expanding the PVC adds no space.',
};

function remedy(volume: Volume, inventory: Inventory): Step {
  const { claim } = volume;
  const classes = 'storageclasses.storage.k8s.io';
  const ofClaim = listOf<StorageClass>(inventory, classes).find(
    (storageClass) => nameOf(storageClass) === claim.spec?.storageClassName,
  );
  if (inventory.objects.has(classes) && !ofClaim?.allowVolumeExpansion) {
    return { how: 'It cannot be expanded. Delete files, or restore a backup to a larger volume.' };
  }
  if (bytesOf(claim.spec?.resources?.requests) > capacityOf(claim)) {
    return { how: "Its expansion has not finished. The PVC's conditions and events say why." };
  }
  const mebibytes = Math.ceil((2 * capacityOf(claim)) / MIB);
  const storage = mebibytes % 1024 === 0 ? `${mebibytes / 1024}Gi` : `${mebibytes}Mi`;
  const inManifest = volume.set ? '' : ', and write the same size into its manifest';
  return {
    how: `Delete files, or expand it${inManifest}:`,
    commands: [expandCommand(claim, storage)],
  };
}
