// A base backup of a CloudNativePG Cluster has the data of all its instances, also of later ones.
import { keyOf, nameOf, namespaceOf } from '../../../api/meta/object.ts';
import { fieldOf } from '../../../lint/plan/effect/fields.ts';
import { objectsOf, timeOf } from '../inventory.ts';
import { Traces, type BackupSource } from './source.ts';

const [BACKUPS, CLUSTERS] = ['backups.postgresql.cnpg.io', 'clusters.postgresql.cnpg.io'];
const ONLY_SNAPSHOTS = 'CloudNativePG took volume snapshots, which stay in the storage system.';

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
      if (method === 'volumeSnapshot') traces.add(namespace, name, [{ doubt: ONLY_SNAPSHOTS }]);
      else
        add(
          namespace,
          name,
          fieldOf(backup, 'status.startedAt') ?? fieldOf(backup, 'status.stoppedAt'),
        );
    }
    // The data outlives a deleted Backup object.
    for (const cluster of clusters) {
      const time = fieldOf(cluster, 'status.lastSuccessfulBackupByMethod.barmanObjectStore');
      add(namespaceOf(cluster), nameOf(cluster), time);
    }
    return ({ claim }) => traces.of(namespaceOf(claim), claim.metadata.labels?.['cnpg.io/cluster']);
  },
};
