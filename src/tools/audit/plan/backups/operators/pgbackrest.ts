// Crunchy Data's operator reports the Jobs of pgBackRest in the status of its PostgresCluster.
import { nameOf, type KubernetesObject } from '../../../../../core/api/meta/object.ts';
import { OPERATED_KINDS } from '../../../../catalog/plan/operated-volumes.ts';
import { fieldOf, listAt } from '../../../../lint/plan/effect/fields.ts';
import { timeOf } from '../../inventory.ts';
import { intervalOf } from '../interval.ts';
import type { DoubtfulBackup } from '../source.ts';
import { operatorSource, type DatabaseBackup } from './operator-source.ts';

const ONLY_FIRST: DoubtfulBackup = {
  doubt:
    'pgBackRest took a backup when the database was created, and the cluster does not show whether its WAL archive is complete.',
  proof: 'absent',
};

/**
 * Reads the named pgBackRest repository from a cluster's spec. Crunchy Data's and Percona's
 * PostgreSQL operators use the same fields.
 */
export function repositoryOf(cluster: KubernetesObject | undefined, name: unknown) {
  const repository = listAt(cluster, 'spec.backups.pgbackrest.repos').find(
    (one) => fieldOf(one, 'name') === name,
  );
  const schedules = ['full', 'differential', 'incremental'].map((type) =>
    fieldOf(repository, `schedules.${type}`),
  );
  const isOnClaim = cluster && fieldOf(repository, 'volume') !== undefined;
  return {
    intervalMs: intervalOf(...schedules),
    claim: isOnClaim ? `${nameOf(cluster)}-${String(name)}` : undefined,
  };
}

function backupsOf(cluster: KubernetesObject | undefined): (DatabaseBackup | DoubtfulBackup)[] {
  const status = fieldOf(cluster, 'status.pgbackrest');
  const jobs = [
    ...listAt(status, 'scheduledBackups').map((job) => [job, fieldOf(job, 'repo')]),
    [fieldOf(status, 'manualBackup'), fieldOf(cluster, 'spec.backups.pgbackrest.manual.repoName')],
  ];
  const backups = jobs.flatMap(([job, repository]) => {
    const atMs = timeOf(fieldOf(job, 'completionTime'));
    return atMs !== undefined && fieldOf(job, 'succeeded')
      ? { atMs, ...repositoryOf(cluster, repository) }
      : [];
  });
  if (backups.length > 0) return backups;
  if (jobs.some(([job]) => fieldOf(job, 'failed')))
    return [{ doubt: 'The Jobs of pgBackRest have failed.' }];
  const hasFirst = listAt(status, 'repos').some((repository) =>
    fieldOf(repository, 'replicaCreateBackupComplete'),
  );
  return hasFirst ? [ONLY_FIRST] : [];
}

export const crunchy = operatorSource({
  kinds: [OPERATED_KINDS.crunchy],
  index: () => ({ of: ({ object }) => backupsOf(object) }),
});
