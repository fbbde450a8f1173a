// K8up has a Snapshot for each snapshot in its restic repository. It mounts a PVC at /data/NAME.
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { fieldOf, textsAt } from '../../../lint/plan/effect/fields.ts';
import { objectsOf, timeOf } from '../inventory.ts';
import { copyAt, Traces, type BackupSource } from './source.ts';

const SNAPSHOTS = 'snapshots.k8up.io';
const IN_FOLDER = {
  doubt: 'K8up writes to a folder of its pod, and it is unknown which disks have that folder.',
  proof: 'absent',
} as const;

export const k8up: BackupSource = {
  name: 'K8up',
  resources: [SNAPSHOTS],
  index(inventory) {
    const traces = new Traces();
    for (const snapshot of objectsOf(inventory, SNAPSHOTS)) {
      const isLocal = /^(local:)?\//.test(String(fieldOf(snapshot, 'spec.repository')));
      const found = isLocal ? [IN_FOLDER] : copyAt(timeOf(fieldOf(snapshot, 'spec.date')));
      for (const path of textsAt(snapshot, 'spec.paths')) {
        // The folder can be configured. The output of a backup command is a file at the root.
        const name = /^\/.+\/([^/]+)$/.exec(path)?.[1];
        if (name === undefined) continue;
        traces.add(namespaceOf(snapshot), name, found);
      }
    }
    return ({ claim }) => traces.of(namespaceOf(claim), nameOf(claim));
  },
};
