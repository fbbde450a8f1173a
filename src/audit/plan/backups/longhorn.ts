// A Longhorn Volume has the time of its last backup in the backup target. Snapshots do not set it.
import { nameOf } from '../../../api/meta/object.ts';
import { fieldOf } from '../../../lint/plan/effect/fields.ts';
import { objectsOf, timeOf } from '../inventory.ts';
import { copyAt, Traces, type BackupSource } from './source.ts';

const VOLUMES = 'volumes.longhorn.io';

export const longhorn: BackupSource = {
  name: 'Longhorn',
  resources: [VOLUMES],
  isCentral: true,
  index(inventory) {
    const traces = new Traces();
    for (const volume of objectsOf(inventory, VOLUMES)) {
      const name = fieldOf(volume, 'status.kubernetesStatus.pvName') || nameOf(volume);
      traces.add('', name, copyAt(timeOf(fieldOf(volume, 'status.lastBackupAt'))));
    }
    return ({ claim }) => traces.of('', claim.spec?.volumeName);
  },
};
