// Each of Percona's operators has a custom resource for a backup, with its state and its time.
import { namespaceOf, type KubernetesObject } from '../../../../../core/api/meta/object.ts';
import { OPERATED_KINDS, type OperatedKind } from '../../../../catalog/plan/operated-volumes.ts';
import { fieldOf, listAt } from '../../../../lint/plan/effect/fields.ts';
import { objectsOf, timeOf } from '../../inventory.ts';
import type { OperatorResource } from '../../operators.ts';
import { intervalOf } from '../interval.ts';
import { EvidenceByClaim } from '../source.ts';
import { operatorSource, type DatabaseBackup } from './operator-source.ts';
import { repositoryOf } from './pgbackrest.ts';

const { perconaXtraDb, perconaMySql, perconaMongoDb, perconaPg } = OPERATED_KINDS;
const KINDS = [perconaXtraDb, perconaMySql, perconaMongoDb, perconaPg] as const;

const claimOf = (backup: KubernetesObject) =>
  /^pvc\/(.+)/.exec(String(fieldOf(backup, 'status.destination')))?.[1];

export const percona = operatorSource({
  kinds: KINDS,
  index(inventory) {
    const byDatabase = new EvidenceByClaim<KubernetesObject>();
    const repositories = new Set<string>();
    const keyOf = ({ kind }: OperatedKind, name: unknown) => `${kind}/${String(name)}`;
    for (const kind of KINDS) {
      for (const backup of objectsOf(inventory, kind.backups.resource)) {
        const namespace = namespaceOf(backup);
        const claim = claimOf(backup);
        byDatabase.add(namespace, keyOf(kind, fieldOf(backup, kind.backups.clusterField)), [
          backup,
        ]);
        if (claim !== undefined) repositories.add(`${namespace}/${claim}`);
      }
    }
    return {
      repositories,
      of(database, { claim }) {
        const all = byDatabase.of(namespaceOf(claim), keyOf(database.of, database.name));
        const done = all.flatMap((object) => backupOf(object, database));
        return all.length > 0 && done.length === 0
          ? [{ doubt: "No backup by Percona's operator has succeeded." }]
          : done;
      },
    };
  },
});

function backupOf(
  backup: KubernetesObject,
  { of: { backups }, object }: OperatorResource,
): DatabaseBackup[] {
  const atMs = timeOf(fieldOf(backup, 'status.completed'));
  if (atMs === undefined || fieldOf(backup, 'status.state') !== backups?.success) return [];
  const isSnapshot =
    fieldOf(backup, 'spec.method') === 'volumeSnapshot' ||
    fieldOf(backup, 'spec.type') === 'external';
  if (backups?.schedules === undefined) {
    return [{ atMs, isSnapshot, ...repositoryOf(object, fieldOf(backup, 'spec.repoName')) }];
  }
  const schedules = listAt(object, backups.schedules)
    .filter((schedule) => fieldOf(schedule, 'enabled') !== false)
    .map((schedule) => fieldOf(schedule, 'schedule'));
  return [{ atMs, isSnapshot, claim: claimOf(backup), intervalMs: intervalOf(...schedules) }];
}
