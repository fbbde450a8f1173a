// A base backup of a CloudNativePG Cluster covers all its instances, including those added later.
// It can be restored only with the WAL that the Cluster archives.
import {
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { isDetached, OPERATED_KINDS } from '../../../catalog/plan/operated-volumes.ts';
import { fieldOf } from '../../../lint/plan/effect/fields.ts';
import { conditionOf, objectsOf, timeOf } from '../inventory.ts';
import { operatorResourceOf } from '../operators.ts';
import { isUnchangedSince } from './edits.ts';
import { DAY_MS, intervalOf } from './interval.ts';
import { evidenceOfSnapshot } from './snapshots.ts';
import {
  EvidenceByClaim,
  type BackupSource,
  type DoubtfulBackup,
  type BackupEvidence,
} from './source.ts';

const KIND = OPERATED_KINDS.cloudNativePg;
const BACKUPS = 'backups.postgresql.cnpg.io';
const SCHEDULES = 'scheduledbackups.postgresql.cnpg.io';
const DETACHED =
  "This PVC was detached from its CloudNativePG Cluster, so the Cluster's backups lack it.";
const EDITED =
  'A Backup of CloudNativePG was changed after it began, and may be of another Cluster.';
/**
 * The assumed interval between base backups if WAL is archived and no schedule is known.
 * CloudNativePG's manual considers weekly base backups enough with a WAL archive.
 */
const WEEK_MS = 7 * DAY_MS;

interface BaseBackup {
  readonly atMs: number;
  readonly isSnapshot?: boolean;
  /** The database was stopped for the backup, so it needs no WAL. */
  readonly isCold?: boolean;
  readonly isEdited?: boolean;
}

export const cloudNativePg: BackupSource = {
  name: KIND.operator,
  resources: [BACKUPS, KIND.resource],
  furtherResources: (inventory) =>
    objectsOf(inventory, KIND.resource).length > 0 ? [SCHEDULES] : [],
  index(inventory) {
    const clusters = new Map(
      objectsOf(inventory, KIND.resource).map((object) => [keyOf(object), object]),
    );
    const bases = new EvidenceByClaim<BaseBackup>();
    const schedules = new EvidenceByClaim<string>();
    for (const backup of objectsOf(inventory, BACKUPS)) {
      bases.add(namespaceOf(backup), fieldOf(backup, 'spec.cluster.name'), baseOf(backup));
    }
    // A backup's data outlives its Backup object, so the Cluster's status is read as well.
    for (const cluster of clusters.values()) {
      const atMs = timeOf(
        fieldOf(cluster, 'status.lastSuccessfulBackupByMethod.barmanObjectStore'),
      );
      if (atMs !== undefined) bases.add(namespaceOf(cluster), nameOf(cluster), [{ atMs }]);
    }
    for (const object of objectsOf(inventory, SCHEDULES)) {
      if (fieldOf(object, 'spec.suspend') === true) continue;
      const schedule = withoutSeconds(String(fieldOf(object, 'spec.schedule')));
      schedules.add(namespaceOf(object), fieldOf(object, 'spec.cluster.name'), [schedule]);
    }
    return (volume) => {
      if (isDetached(volume.claim)) return [{ doubt: DETACHED }];
      const namespace = namespaceOf(volume.claim);
      const name = operatorResourceOf(KIND, volume)?.name;
      const cluster = clusters.get(`${namespace}/${name}`);
      const failure = cluster && archivingFailure(cluster);
      const isArchiving = conditionOf(cluster, 'ContinuousArchiving')?.status === 'True';
      const dataSinceMs = timeOf(cluster?.metadata.creationTimestamp);
      const scheduled = intervalOf(...schedules.of(namespace, name));
      return bases
        .of(namespace, name)
        .map(({ atMs, isSnapshot, isCold, isEdited }): BackupEvidence => {
          if (failure && !isCold) return failure;
          // The archiving condition is also true for a Cluster that only takes snapshots and has no
          // WAL archive.
          const isContinuous = isArchiving && !isSnapshot;
          const intervalMs = scheduled ?? (isContinuous ? WEEK_MS : undefined);
          const copy = {
            atMs,
            dataSinceMs,
            intervalMs,
            isContinuous,
            unconfirmed: isEdited ? EDITED : undefined,
          };
          return isSnapshot
            ? evidenceOfSnapshot(copy, 'CloudNativePG took volume snapshots', volume.persistent)
            : copy;
        });
    };
  },
};

function baseOf(backup: KubernetesObject): BaseBackup[] {
  const field = (name: string) =>
    fieldOf(backup, `status.${name}`) ?? fieldOf(backup, `spec.${name}`);
  const atMs = timeOf(field('startedAt') ?? field('stoppedAt'));
  if (field('phase') !== 'completed' || atMs === undefined) return [];
  const isSnapshot = field('method') === 'volumeSnapshot';
  const isEdited = !isUnchangedSince(backup, 'spec.cluster', atMs);
  return [{ atMs, isSnapshot, isCold: isSnapshot && field('online') === false, isEdited }];
}

function archivingFailure(cluster: KubernetesObject): DoubtfulBackup | undefined {
  const needs =
    'A base backup cannot be restored without its WAL, and later changes are in no backup.';
  if (cluster.metadata.annotations?.['cnpg.io/skipWalArchiving'] === 'enabled') {
    return {
      doubt: `WAL archiving of cluster/${nameOf(cluster)} is switched off. ${needs}`,
      repair:
        'Remove the annotation cnpg.io/skipWalArchiving from the Cluster, and then take a backup.',
    };
  }
  if (conditionOf(cluster, 'ContinuousArchiving')?.status !== 'False') return undefined;
  return {
    doubt: `WAL archiving of cluster/${nameOf(cluster)} fails. ${needs}`,
    repair:
      "Find the cause in the Cluster's condition ContinuousArchiving and in the log of its primary. Repair it, and then take a backup.",
  };
}

/**
 * Converts a CloudNativePG schedule to standard cron. Such a schedule begins with a seconds field,
 * and may lack the day of the week.
 */
function withoutSeconds(schedule: string): string {
  const [, ...fields] = schedule.trim().split(/\s+/);
  return schedule.startsWith('@') ? schedule : [...fields, '*'].slice(0, 5).join(' ');
}
