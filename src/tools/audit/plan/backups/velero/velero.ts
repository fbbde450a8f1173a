// Velero copies a volume's data with a PodVolumeBackup or a DataUpload. If a Backup has neither for
// a volume, it has stored only the API objects and perhaps a snapshot. A Backup records how many
// snapshots it took, but not of which volumes.
import {
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../../core/api/meta/object.ts';
import { fieldOf } from '../../../../lint/plan/effect/fields.ts';
import { hasFilesOnOtherClaim } from '../../companions.ts';
import { objectsOf, timeOf, type Inventory } from '../../inventory.ts';
import { dataSinceMsOf, isBound, isTemporary, type Volume } from '../../volume.ts';
import { toolNamespaceChecker, resourcesToLocateTool } from '../central-tool.ts';
import { intervalOf } from '../interval.ts';
import { ADDRESS_RESOURCES } from '../own-storage.ts';
import { snapshotLocationOf, evidenceOfSnapshot } from '../snapshots.ts';
import {
  copyEvidenceAt,
  EvidenceByClaim,
  type BackupSource,
  type BackupCopy,
  type DoubtfulBackup,
  type BackupEvidence,
} from '../source.ts';
import { hasHook, includesNamespace, selectsVolume, snapshotsSeparately } from './scope.ts';

const BACKUPS = 'backups.velero.io';
const COPIES = ['podvolumebackups.velero.io', 'datauploads.velero.io'];
const SCHEDULES = 'schedules.velero.io';
const LOCATIONS = 'backupstoragelocations.velero.io';
const TOOL = { name: 'Velero', resource: BACKUPS, usualNamespaces: ['velero', 'openshift-adp'] };

interface Backup {
  readonly object: KubernetesObject;
  readonly spec: unknown;
  readonly startMs: number | undefined;
  /** Why nothing can be restored from the Backup, now or after the next garbage collection. */
  readonly flaw: string | undefined;
  readonly unavailable: DoubtfulBackup | undefined;
  /** The fields that all copies of this Backup share. */
  readonly common: Pick<BackupCopy, 'intervalMs' | 'addresses'>;
}

export const velero: BackupSource = {
  name: TOOL.name,
  resources: [BACKUPS, ...COPIES],
  isCentral: true,
  furtherResources: (inventory) => [
    ...resourcesToLocateTool(TOOL, inventory),
    ...(objectsOf(inventory, BACKUPS).length > 0
      ? [SCHEDULES, LOCATIONS, ...ADDRESS_RESOURCES]
      : []),
  ],
  index(inventory, { nowMs, volumes }) {
    const doubtOfPlace = toolNamespaceChecker(TOOL, inventory);
    const all = backupsIn(inventory, nowMs);
    const sound = [...all.values()]
      .filter(({ flaw, object }) => flaw === undefined && !doubtOfPlace(object))
      .toSorted((left, right) => (right.startMs ?? 0) - (left.startMs ?? 0));
    const copies = new EvidenceByClaim<{ copy: KubernetesObject; backup: Backup }>();
    for (const copy of objectsOf(inventory, ...COPIES)) {
      const backup = all.get(backupOf(copy));
      const { annotations, labels } = copy.metadata;
      const namespace =
        fieldOf(copy, 'spec.sourceNamespace') ?? fieldOf(copy, 'spec.pod.namespace');
      const name = fieldOf(copy, 'spec.sourcePVC') ?? annotations?.['velero.io/pvc-name'];
      // A PVC that was created again under the same name has another UID.
      if (backup) copies.add(namespace, labels?.['velero.io/pvc-uid'] ?? name, [{ copy, backup }]);
    }
    const copiesOf = ({ claim }: Volume) =>
      [claim.metadata.uid, nameOf(claim)].flatMap((key) => copies.of(namespaceOf(claim), key));
    const snapshotsOf = snapshotFinder(sound, volumes, (volume, backup) =>
      copiesOf(volume).some((copy) => copy.backup === backup),
    );
    return (volume) => {
      const found = copiesOf(volume).flatMap(({ copy, backup }): BackupEvidence[] => {
        const doubt = backup.flaw ?? flawOfCopy(copy);
        const flaw = doubt === undefined ? (doubtOfPlace(copy) ?? backup.unavailable) : { doubt };
        if (flaw) return [flaw];
        const isOfLiveFiles = copy.kind === 'PodVolumeBackup' && !hasHook(backup.spec, volume);
        const isSeparateSnapshot = snapshotsSeparately(backup.spec, volume);
        return copyEvidenceAt(startOf(copy), {
          ...backup.common,
          isOfLiveFiles,
          isSeparateSnapshot,
        });
      });
      found.push(...snapshotsOf(volume));
      const latest =
        found.length === 0 &&
        sound.find(({ spec }) => includesNamespace(spec, namespaceOf(volume.claim)));
      return latest ? [withoutData(latest, volume)] : found;
    };
  },
};

function backupsIn(inventory: Inventory, nowMs: number): Map<string, Backup> {
  const named = new Map(
    objectsOf(inventory, SCHEDULES, LOCATIONS).map((object) => [
      `${object.kind}/${keyOf(object)}`,
      object,
    ]),
  );
  return new Map(
    objectsOf(inventory, BACKUPS).map((object) => {
      const near = (kind: string, name: unknown) =>
        named.get(`${kind}/${namespaceOf(object)}/${String(name)}`);
      const schedule = near('Schedule', object.metadata.labels?.['velero.io/schedule-name']);
      const location = near(
        'BackupStorageLocation',
        fieldOf(object, 'spec.storageLocation') || 'default',
      );
      const isPaused = fieldOf(schedule, 'spec.paused') === true;
      const backup = {
        object,
        spec: fieldOf(object, 'spec'),
        startMs: startOf(object),
        flaw: flawOf(object, nowMs),
        unavailable: location && doubtOfLocation(location),
        common: {
          intervalMs: isPaused ? undefined : intervalOf(fieldOf(schedule, 'spec.schedule')),
          addresses: [String(fieldOf(location, 'spec.config.s3Url'))],
        },
      };
      return [keyOf(object), backup];
    }),
  );
}

function doubtOfLocation(location: KubernetesObject): DoubtfulBackup | undefined {
  if (fieldOf(location, 'status.phase') !== 'Unavailable') return undefined;
  return {
    doubt: `Velero's storage location ${nameOf(location)} is unavailable, so its backups cannot be restored.`,
    repair: `Read status.message of that BackupStorageLocation in the namespace ${namespaceOf(location)}, and repair its bucket or its credentials.`,
  };
}

const countOf = ({ object }: Backup, what: 'Attempted' | 'Completed') =>
  Number(fieldOf(object, `status.volumeSnapshots${what}`) ?? 0) +
  Number(fieldOf(object, `status.csiVolumeSnapshots${what}`) ?? 0);

/**
 * Returns a function that lists Velero's snapshots of a cloud disk, newest first, up to the first
 * Backup that certainly includes the disk.
 */
function snapshotFinder(
  backups: readonly Backup[],
  volumes: readonly Volume[],
  isCopied: (volume: Volume, backup: Backup) => boolean,
) {
  // The data mover deletes its snapshots.
  const candidates = backups.filter(
    (backup) =>
      countOf(backup, 'Completed') > 0 && fieldOf(backup.spec, 'snapshotMoveData') !== true,
  );
  const isDue = (volume: Volume, backup: Backup) =>
    snapshotLocationOf(volume.persistent) !== 'beside' &&
    dataSinceMsOf(volume) <= (backup.startMs ?? 0) &&
    selectsVolume(backup.spec, volume) &&
    !isCopied(volume, backup);
  const complete = new Map<Backup, boolean>();
  const hasAll = (backup: Backup) =>
    fieldOf(backup.spec, 'resourcePolicy') === undefined &&
    countOf(backup, 'Completed') >= countOf(backup, 'Attempted') &&
    countOf(backup, 'Completed') >=
      volumes.filter((volume) => isBound(volume) && !isTemporary(volume) && isDue(volume, backup))
        .length;
  return (volume: Volume): BackupEvidence[] => {
    const traces: BackupEvidence[] = [];
    for (const backup of candidates) {
      if (!isDue(volume, backup)) continue;
      const isComplete = complete.get(backup) ?? hasAll(backup);
      complete.set(backup, isComplete);
      const took = `Velero's backup ${nameOf(backup.object)} took snapshots`;
      const unconfirmed = isComplete
        ? undefined
        : `${took}, but perhaps not of all its volumes, and the cluster does not show of which.`;
      // The copy gets no address, because the snapshot itself is not in the Backup's storage
      // location.
      const copy = {
        atMs: backup.startMs ?? 0,
        intervalMs: backup.common.intervalMs,
        unconfirmed,
        isSeparateSnapshot: snapshotsSeparately(backup.spec, volume),
      };
      if (isComplete || traces.length === 0) {
        traces.push(backup.unavailable ?? evidenceOfSnapshot(copy, took, volume.persistent));
      }
      const mayNotMatch = copy.isSeparateSnapshot && hasFilesOnOtherClaim(volume);
      if (isComplete && !backup.unavailable && !mayNotMatch) break;
    }
    return traces;
  };
}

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

function withoutData(backup: Backup, volume: Volume): DoubtfulBackup {
  const title = `Velero's backup ${nameOf(backup.object)}`;
  if (countOf(backup, 'Completed') === 0) {
    return { doubt: `${title} stored objects, but not the data of this volume.` };
  }
  if (!selectsVolume(backup.spec, volume)) return { doubt: `${title} leaves this PVC out.` };
  if (dataSinceMsOf(volume) > (backup.startMs ?? Infinity)) {
    return { doubt: `${title} is older than this volume.` };
  }
  const { persistent } = volume;
  if (!persistent) {
    const doubt = `${title} took snapshots, and only the PersistentVolume tells where they are stored.`;
    return { doubt, proof: 'unread' };
  }
  const driver = persistent.spec?.csi?.driver;
  return {
    doubt: `${title} took snapshots, but ${driver ? `the driver ${driver}` : 'this type of volume'} has none that are stored apart from the data.`,
  };
}
