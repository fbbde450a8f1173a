// A base backup of a CloudNativePG Cluster has the data of all its instances, also of later ones.
import { keyOf, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { fieldOf } from '../../../lint/plan/effect/fields.ts';
import { objectsOf, timeOf } from '../inventory.ts';
import { isUnchangedSince } from './edits.ts';
import { Traces, type BackupSource } from './source.ts';

const [BACKUPS, CLUSTERS] = ['backups.postgresql.cnpg.io', 'clusters.postgresql.cnpg.io'];
const ONLY_SNAPSHOTS = 'CloudNativePG took volume snapshots, which stay in the storage system.';
const DETACHED =
  "This PVC was detached from its CloudNativePG Cluster, so the Cluster's backups lack it.";
const EDITED =
  'A Backup of CloudNativePG was changed after it began, and may be of another Cluster.';

export const cloudNativePg: BackupSource = {
  name: 'CloudNativePG',
  resources: [BACKUPS, CLUSTERS],
  index(inventory) {
    const clusters = objectsOf(inventory, CLUSTERS);
    const created = new Map(clusters.map((one) => [keyOf(one), one.metadata.creationTimestamp]));
    const traces = new Traces();
    const add = (namespace: string, name: unknown, time: unknown) => {
      const [atMs, dataSinceMs] = [time, created.get(`${namespace}/${String(name)}`)].map(timeOf);
      if (atMs !== undefined) traces.add(namespace, name, [{ atMs, dataSinceMs }]);
    };
    for (const backup of objectsOf(inventory, BACKUPS)) {
      if (fieldOf(backup, 'status.phase') !== 'completed') continue;
      const [namespace, name] = [namespaceOf(backup), fieldOf(backup, 'spec.cluster.name')];
      const method = fieldOf(backup, 'status.method') ?? fieldOf(backup, 'spec.method');
      const time = fieldOf(backup, 'status.startedAt') ?? fieldOf(backup, 'status.stoppedAt');
      if (method === 'volumeSnapshot') traces.add(namespace, name, [{ doubt: ONLY_SNAPSHOTS }]);
      else if (isUnchangedSince(backup, 'spec.cluster', timeOf(time) ?? 0))
        add(namespace, name, time);
      else traces.add(namespace, name, [{ doubt: EDITED, proof: 'absent' }]);
    }
    // The data outlives a deleted Backup object.
    for (const cluster of clusters) {
      const time = fieldOf(cluster, 'status.lastSuccessfulBackupByMethod.barmanObjectStore');
      add(namespaceOf(cluster), nameOf(cluster), time);
    }
    return ({ claim }) => {
      const { labels, annotations } = claim.metadata;
      if (annotations?.['cnpg.io/pvcStatus'] === 'detached') return [{ doubt: DETACHED }];
      return traces.of(namespaceOf(claim), labels?.['cnpg.io/cluster']);
    };
  },
};
