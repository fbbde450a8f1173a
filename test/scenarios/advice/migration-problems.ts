// Problems of a migration to another storage class.
import type { Stage } from '../scenario.ts';
import type { Problem } from './situation.ts';

/** The new class provisions volumes only on nodes with this label. */
const poolOf = ({ namespace }: Stage) => `${namespace.name}.example.com/pool`;

export const abandonedMigration: Problem = {
  name: 'migration-abandoned',
  reasons: ['MigrationAbandoned'],
  images: ['node'],
  // The class uses the embedded cluster's provisioner.
  needsEmbeddedCluster: true,
  async cause(stage) {
    const { cluster, db, namespace, afterwards } = stage;
    const { name } = namespace;
    await cluster.api.apply([
      {
        apiVersion: 'storage.k8s.io/v1',
        kind: 'StorageClass',
        metadata: { name },
        provisioner: 'ordinal.dev/local',
        volumeBindingMode: 'WaitForFirstConsumer',
        allowedTopologies: [{ matchLabelExpressions: [{ key: poolOf(stage), values: ['new'] }] }],
      },
    ]);
    afterwards(() => cluster.api.kubectl(['delete', 'storageclass', name]));
    await db.start(1, { kind: 'OrdinalSet' });
    const spec = { volumeMigration: {}, progressDeadlineSeconds: 20 };
    await db.apply({ claims: { data: { storageClassName: name } }, spec });
  },
  async byHand(stage) {
    const { cluster, db, afterwards } = stage;
    await db.running([0]);
    await db.apply({ spec: { progressDeadlineSeconds: 600 } });
    await cluster.api.kubectl(['label', 'nodes', '--all', `${poolOf(stage)}=new`]);
    afterwards(() => cluster.api.kubectl(['label', 'nodes', '--all', `${poolOf(stage)}-`]));
  },
  async solved({ db, namespace }) {
    await namespace.until(
      'the PVC has the new class',
      () => namespace.claim('data-db-0')?.spec?.storageClassName === namespace.name,
    );
    await db.running([0]);
  },
};
