// Finds K8up's backups. K8up creates a Snapshot object for each snapshot in its restic repository,
// and backs up each PVC under the path /data/NAME.
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { append } from '../../../../core/base/pure/lists.ts';
import { fieldOf, textsAt } from '../../../lint/plan/effect/fields.ts';
import { objectsOf, timeOf } from '../inventory.ts';
import { intervalOf } from './interval.ts';
import { ADDRESS_RESOURCES } from './own-storage.ts';
import { copyEvidenceAt, EvidenceByClaim, type BackupSource } from './source.ts';

const SNAPSHOTS = 'snapshots.k8up.io';
const SCHEDULES = 'schedules.k8up.io';
const IN_FOLDER =
  'K8up writes to a folder of its pod, and it is unknown which disks have that folder.';

export const k8up: BackupSource = {
  name: 'K8up',
  resources: [SNAPSHOTS],
  furtherResources: (inventory) =>
    objectsOf(inventory, SNAPSHOTS).length > 0 ? [SCHEDULES, ...ADDRESS_RESOURCES] : [],
  index(inventory) {
    const traces = new EvidenceByClaim();
    const schedules = new Map<string, string[]>();
    for (const object of objectsOf(inventory, SCHEDULES)) {
      // `@daily-random` is daily, at a time that K8up chooses.
      const schedule = String(fieldOf(object, 'spec.backup.schedule')).replace(/-random$/, '');
      append(schedules, namespaceOf(object), schedule);
    }
    for (const snapshot of objectsOf(inventory, SNAPSHOTS)) {
      const repository = String(fieldOf(snapshot, 'spec.repository'));
      const found = copyEvidenceAt(timeOf(fieldOf(snapshot, 'spec.date')), {
        intervalMs: intervalOf(...(schedules.get(namespaceOf(snapshot)) ?? [])),
        addresses: [repository],
        isOfLiveFiles: true,
        unconfirmed: /^(local:)?\//.test(repository) ? IN_FOLDER : undefined,
      });
      for (const path of textsAt(snapshot, 'spec.paths')) {
        // The PVC's name is the last segment, because the parent folder is configurable. A file at
        // the root is the output of a backup command, and is skipped.
        const name = /^\/.+\/([^/]+)$/.exec(path)?.[1];
        if (name === undefined) continue;
        traces.add(namespaceOf(snapshot), name, found);
      }
    }
    return ({ claim }) => traces.of(namespaceOf(claim), nameOf(claim));
  },
};
