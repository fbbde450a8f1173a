// Velero copies a volume's data with a PodVolumeBackup or a DataUpload. A Backup that has neither
// for a volume has stored its objects, and perhaps a snapshot that stays in the storage system.
import { keyOf, nameOf, namespaceOf, type KubernetesObject } from '../../../api/meta/object.ts';
import { fieldOf, textsAt } from '../../../lint/plan/effect/fields.ts';
import { objectsOf, timeOf } from '../inventory.ts';
import { copyAt, Traces, type BackupSource } from './source.ts';

const BACKUPS = 'backups.velero.io';
const COPIES = ['podvolumebackups.velero.io', 'datauploads.velero.io'];

export const velero: BackupSource = {
  name: 'Velero',
  resources: [BACKUPS, ...COPIES],
  isCentral: true,
  index(inventory) {
    // Nothing can be restored from a Backup in another phase.
    const backups = objectsOf(inventory, BACKUPS)
      .filter((one) => /^(Completed|PartiallyFailed)$/.test(String(fieldOf(one, 'status.phase'))))
      .toSorted((left, right) => (startOf(right) ?? 0) - (startOf(left) ?? 0));
    const usable = new Set(backups.map(keyOf));
    const traces = new Traces();
    for (const copy of objectsOf(inventory, ...COPIES)) {
      if (fieldOf(copy, 'status.phase') !== 'Completed' || !usable.has(backupOf(copy))) continue;
      const { annotations, labels } = copy.metadata;
      const namespace =
        fieldOf(copy, 'spec.sourceNamespace') ?? fieldOf(copy, 'spec.pod.namespace');
      const name = fieldOf(copy, 'spec.sourcePVC') ?? annotations?.['velero.io/pvc-name'];
      const found = /volume was empty/.test(String(fieldOf(copy, 'status.message')))
        ? [{ doubt: 'Velero found the volume empty, and stored nothing.' }]
        : copyAt(startOf(copy));
      // A PVC that was created again under the same name has another UID.
      traces.add(namespace, labels?.['velero.io/pvc-uid'] ?? name, found);
    }
    return ({ claim }) => {
      const namespace = namespaceOf(claim);
      const found = [claim.metadata.uid, nameOf(claim)].flatMap((key) => traces.of(namespace, key));
      const latest = found.length === 0 && backups.find((one) => includes(one, namespace));
      return latest ? [{ doubt: withoutData(latest) }] : found;
    };
  },
};

const startOf = (object: KubernetesObject) =>
  timeOf(fieldOf(object, 'status.startTimestamp') ?? fieldOf(object, 'status.completionTimestamp'));

function backupOf({ metadata }: KubernetesObject): string {
  const owner = metadata.ownerReferences?.find(({ kind }) => kind === 'Backup');
  return `${metadata.namespace}/${owner?.name ?? metadata.labels?.['velero.io/backup-name']}`;
}

function includes(backup: KubernetesObject, namespace: string): boolean {
  const included = textsAt(backup, 'spec.includedNamespaces');
  return (
    (included.length === 0 || included.includes('*') || included.includes(namespace)) &&
    !textsAt(backup, 'spec.excludedNamespaces').includes(namespace)
  );
}

function withoutData(backup: KubernetesObject): string {
  const hasSnapshots = ['volumeSnapshotsCompleted', 'csiVolumeSnapshotsCompleted'].some((count) =>
    fieldOf(backup, `status.${count}`),
  );
  return hasSnapshots
    ? `Velero's backup ${nameOf(backup)} took snapshots, but did not copy this volume out of its storage system.`
    : `Velero's backup ${nameOf(backup)} stored objects, but not the data of this volume.`;
}
