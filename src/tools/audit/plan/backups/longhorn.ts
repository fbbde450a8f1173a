// A Longhorn Volume has the time of its last backup in the backup target. Snapshots do not set it.
import { nameOf } from '../../../../core/api/meta/object.ts';
import { fieldOf } from '../../../lint/plan/effect/fields.ts';
import { objectsOf, timeOf } from '../inventory.ts';
import { placeChecker, resourcesToLocate } from './central-tool.ts';
import { Traces, type BackupSource } from './source.ts';

const VOLUMES = 'volumes.longhorn.io';
const DRIVER = 'driver.longhorn.io';
const TOOL = { name: 'Longhorn', resource: VOLUMES, usualNamespaces: ['longhorn-system'] };

export const longhorn: BackupSource = {
  name: TOOL.name,
  resources: [VOLUMES],
  isCentral: true,
  furtherResources: (inventory) => resourcesToLocate(TOOL, inventory),
  index(inventory) {
    const doubtOfPlace = placeChecker(TOOL, inventory);
    const [byHandle, byVolumeName] = [new Traces(), new Traces()];
    for (const volume of objectsOf(inventory, VOLUMES)) {
      const atMs = timeOf(fieldOf(volume, 'status.lastBackupAt'));
      if (atMs === undefined) continue;
      const traces = [doubtOfPlace(volume) ?? { atMs }];
      byHandle.add(DRIVER, nameOf(volume), traces);
      const name = fieldOf(volume, 'status.kubernetesStatus.pvName') || nameOf(volume);
      byVolumeName.add('', name, traces);
    }
    // The name in the status may since have been given to another PersistentVolume.
    return ({ claim, persistent }) => {
      const csi = persistent?.spec?.csi;
      return csi
        ? byHandle.of(csi.driver, csi.volumeHandle)
        : byVolumeName.of('', claim.spec?.volumeName);
    };
  },
};
