// Finds Longhorn's backups. A Longhorn Volume records when it was last backed up to the backup
// target. Local snapshots do not update that time.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { fieldOf, textsAt } from '../../../lint/plan/effect/fields.ts';
import { objectsOf, timeOf, type Inventory } from '../inventory.ts';
import { toolNamespaceChecker, resourcesToLocateTool } from './central-tool.ts';
import { intervalOf } from './interval.ts';
import { EvidenceByClaim, type BackupSource, type DoubtfulBackup } from './source.ts';

const VOLUMES = 'volumes.longhorn.io';
const JOBS = 'recurringjobs.longhorn.io';
const TARGETS = 'backuptargets.longhorn.io';
const DRIVER = 'driver.longhorn.io';
const TOOL = { name: 'Longhorn', resource: VOLUMES, usualNamespaces: ['longhorn-system'] };

export const longhorn: BackupSource = {
  name: TOOL.name,
  resources: [VOLUMES],
  isCentral: true,
  furtherResources: (inventory) => [
    ...resourcesToLocateTool(TOOL, inventory),
    ...(objectsOf(inventory, VOLUMES).length > 0 ? [JOBS, TARGETS] : []),
  ],
  index(inventory) {
    const doubtOfPlace = toolNamespaceChecker(TOOL, inventory);
    const byHandle = new EvidenceByClaim();
    const byVolumeName = new EvidenceByClaim();
    for (const volume of objectsOf(inventory, VOLUMES)) {
      const atMs = timeOf(fieldOf(volume, 'status.lastBackupAt'));
      if (atMs === undefined) continue;
      const traces = [
        doubtOfPlace(volume) ??
          doubtOfTarget(volume, inventory) ?? {
            atMs,
            isSeparateSnapshot: true,
            intervalMs: intervalOf(...schedulesOf(volume, inventory)),
          },
      ];
      byHandle.add(DRIVER, nameOf(volume), traces);
      const name = fieldOf(volume, 'status.kubernetesStatus.pvName') || nameOf(volume);
      byVolumeName.add('', name, traces);
    }
    // Match by CSI volume handle where possible, because the PersistentVolume name in Longhorn's
    // status may since have been reused for another volume.
    return ({ claim, persistent }) => {
      const csi = persistent?.spec?.csi;
      return csi
        ? byHandle.of(csi.driver, csi.volumeHandle)
        : byVolumeName.of('', claim.spec?.volumeName);
    };
  },
};

const beside = (volume: KubernetesObject, resource: string, inventory: Inventory) =>
  objectsOf(inventory, resource).filter((object) => namespaceOf(object) === namespaceOf(volume));

function doubtOfTarget(volume: KubernetesObject, inventory: Inventory): DoubtfulBackup | undefined {
  const name = fieldOf(volume, 'spec.backupTargetName') || 'default';
  const target = beside(volume, TARGETS, inventory).find((object) => nameOf(object) === name);
  if (!target || fieldOf(target, 'status.available') !== false) return undefined;
  return {
    doubt: `Longhorn's backup target ${nameOf(target)} is unavailable, so its backups cannot be restored.`,
    repair: `Read the conditions of that BackupTarget in the namespace ${namespaceOf(target)}, and repair its storage or its credentials.`,
  };
}

/** The labels of a Volume name its recurring jobs, or their groups. */
function schedulesOf(volume: KubernetesObject, inventory: Inventory): unknown[] {
  const has = (label: string) => volume.metadata.labels?.[label] === 'enabled';
  return beside(volume, JOBS, inventory)
    .filter((job) => String(fieldOf(job, 'spec.task')).startsWith('backup'))
    .filter(
      (job) =>
        has(`recurring-job.longhorn.io/${nameOf(job)}`) ||
        textsAt(job, 'spec.groups').some((text) => has(`recurring-job-group.longhorn.io/${text}`)),
    )
    .map((job) => fieldOf(job, 'spec.cron'));
}
