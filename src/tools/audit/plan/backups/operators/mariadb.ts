// MariaDB's operator has a Backup for dumps and a PhysicalBackup for files. A Backup with a
// schedule has a CronJob of the same name.
import type { CronJob } from '../../../../../core/api/generated/types.ts';
import {
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../../core/api/meta/object.ts';
import { OPERATED_KINDS } from '../../../../catalog/plan/operated-volumes.ts';
import { fieldOf, listAt } from '../../../../lint/plan/effect/fields.ts';
import { kindAndNameOf } from '../../../../lint/plan/object-names.ts';
import { conditionOf, listOf, objectsOf, timeOf } from '../../inventory.ts';
import { lastRunOf } from '../cron-jobs.ts';
import { intervalOf } from '../interval.ts';
import { EvidenceByClaim, type BackupCopy, type DoubtfulBackup } from '../source.ts';
import { operatorSource, type DatabaseBackup } from './operator-source.ts';

const BACKUPS = ['backups.k8s.mariadb.com', 'physicalbackups.k8s.mariadb.com'];

export const mariaDb = operatorSource({
  kinds: [OPERATED_KINDS.mariaDb],
  resources: BACKUPS,
  index(inventory) {
    const cronJobs = new Map(
      listOf<CronJob>(inventory, 'cronjobs.batch').map((cronJob) => [keyOf(cronJob), cronJob]),
    );
    const traces = new EvidenceByClaim<DatabaseBackup | DoubtfulBackup>();
    const repositories = new Set<string>();
    for (const backup of objectsOf(inventory, ...BACKUPS)) {
      const cronJob = backup.kind === 'Backup' ? cronJobs.get(keyOf(backup)) : undefined;
      const run = cronJob ? lastRunOf(cronJob) : runOf(backup);
      const stored = storageOf(backup);
      if (stored.claim !== undefined) repositories.add(`${namespaceOf(backup)}/${stored.claim}`);
      const trace = 'doubt' in run ? run : { ...run, ...stored };
      traces.add(namespaceOf(backup), fieldOf(backup, 'spec.mariaDbRef.name'), [trace]);
    }
    return { repositories, of: ({ name }, { claim }) => traces.of(namespaceOf(claim), name) };
  },
});

/**
 * Reads the result of a Backup's last run from its `Complete` condition, which is also true after a
 * failed Job.
 */
function runOf(backup: KubernetesObject): BackupCopy | DoubtfulBackup {
  const { status, reason, lastTransitionTime } = conditionOf(backup, 'Complete') ?? {};
  const atMs = timeOf(lastTransitionTime);
  if (status === 'True' && reason !== 'JobFailed' && atMs !== undefined) {
    return { atMs, intervalMs: intervalOf(fieldOf(backup, 'spec.schedule.cron')) };
  }
  return reason === 'JobRunning' && atMs !== undefined
    ? {
        atMs,
        unconfirmed: `${kindAndNameOf(backup)} is running, and does not show its earlier results.`,
      }
    : { doubt: `The last run of ${kindAndNameOf(backup)} has not succeeded.` };
}

function storageOf(backup: KubernetesObject): Omit<DatabaseBackup, 'atMs'> {
  const storage = (path: string) => fieldOf(backup, `spec.storage.${path}`);
  const named = storage('volume.persistentVolumeClaim.claimName');
  const own = storage('persistentVolumeClaim') ? nameOf(backup) : undefined;
  const claim = typeof named === 'string' ? named : own;
  const limit =
    listAt(backup, 'spec.databases').length > 0
      ? 'has only some of the databases'
      : storage('volume') !== undefined &&
        claim === undefined &&
        'writes to a volume of its pod, which may not last';
  return {
    claim,
    isSnapshot: storage('volumeSnapshot') !== undefined,
    ...(limit && { unconfirmed: `${kindAndNameOf(backup)} ${limit}.` }),
  };
}
