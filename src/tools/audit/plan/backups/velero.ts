// Velero copies a volume's data with a PodVolumeBackup or a DataUpload. A Backup that has neither
// for a volume has stored its objects, and perhaps a snapshot that stays in the storage system.
import {
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { fieldOf, textsAt } from '../../../lint/plan/effect/fields.ts';
import { objectsOf, timeOf } from '../inventory.ts';
import { placeChecker, resourcesToLocate } from './central-tool.ts';
import { copyAt, Traces, type BackupSource } from './source.ts';

const BACKUPS = 'backups.velero.io';
const COPIES = ['podvolumebackups.velero.io', 'datauploads.velero.io'];
const TOOL = { name: 'Velero', resource: BACKUPS, usualNamespaces: ['velero', 'openshift-adp'] };

export const velero: BackupSource = {
  name: TOOL.name,
  resources: [BACKUPS, ...COPIES],
  isCentral: true,
  furtherResources: (inventory) => resourcesToLocate(TOOL, inventory),
  index(inventory, { nowMs }) {
    const doubtOfPlace = placeChecker(TOOL, inventory);
    const all = objectsOf(inventory, BACKUPS);
    const flaws = new Map(all.map((one) => [keyOf(one), flawOf(one, nowMs)]));
    const backups = all
      .filter((one) => flaws.get(keyOf(one)) === undefined && !doubtOfPlace(one))
      .toSorted((left, right) => (startOf(right) ?? 0) - (startOf(left) ?? 0));
    const traces = new Traces();
    for (const copy of objectsOf(inventory, ...COPIES)) {
      if (!flaws.has(backupOf(copy))) continue;
      const { annotations, labels } = copy.metadata;
      const namespace =
        fieldOf(copy, 'spec.sourceNamespace') ?? fieldOf(copy, 'spec.pod.namespace');
      const name = fieldOf(copy, 'spec.sourcePVC') ?? annotations?.['velero.io/pvc-name'];
      const doubt = flaws.get(backupOf(copy)) ?? flawOfCopy(copy);
      const flaw = doubt === undefined ? doubtOfPlace(copy) : { doubt };
      const found = flaw ? [flaw] : copyAt(startOf(copy));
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

/** Why nothing can be restored from it, now or after the next garbage collection. */
function flawOf(backup: KubernetesObject, nowMs: number): string | undefined {
  const [phase = 'New'] = [fieldOf(backup, 'status.phase')].filter(
    (one) => typeof one === 'string',
  );
  if (!/^(Completed|PartiallyFailed)$/.test(phase)) {
    return `A backup by Velero that has this volume is in the phase ${phase}.`;
  }
  const hasExpired = (timeOf(fieldOf(backup, 'status.expiration')) ?? Infinity) < nowMs;
  return hasExpired ? 'A backup by Velero that has this volume has expired.' : undefined;
}

function flawOfCopy(copy: KubernetesObject): string | undefined {
  if (fieldOf(copy, 'status.phase') !== 'Completed') {
    return 'Velero has not completed a copy of this volume.';
  }
  const isEmpty = /volume was empty/.test(String(fieldOf(copy, 'status.message')));
  return isEmpty ? 'Velero found the volume empty, and stored nothing.' : undefined;
}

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
