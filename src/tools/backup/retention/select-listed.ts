// Decides which backups `backup list` shows, and which scopes its age check judges. Pure.
import { OrdinalError } from '../../../core/base/errors.ts';
import { isReplacedDataOfCopy, type DescribedBackup } from '../format/backup-description.ts';
import {
  isInFuture,
  backupScopeOf,
  namespaceScope,
  namespaceIn,
  type ClusterIdentity,
} from '../format/backup-format.ts';
import { clusterOriginOf } from '../format/cluster-id.ts';
import {
  scopesIn,
  namespacesIn,
  backupViewsWithScope,
  backupViewForScope,
} from '../format/scope-view.ts';
import { matchesAnyNamespace } from '../plan/namespace-patterns.ts';
import { clusterScopes } from './backup-age.ts';
import { scopeFilter } from './scope-filter.ts';

interface Question {
  readonly set?: string | undefined;
  readonly namespace?: string | undefined;
  readonly allNamespaces?: boolean | undefined;
  readonly excludeNamespace?: readonly string[] | undefined;
}

/**
 * Selects the backups to list and the scopes to check. If the user names no application or
 * namespace and the location has whole-cluster backups, the age check covers the cluster and
 * ignores backups of single applications.
 */
export function selectBackupsToList<Backup extends DescribedBackup>(
  all: readonly Backup[],
  { set, namespace, allNamespaces, excludeNamespace = [] }: Question,
) {
  const ofCluster = all.filter(({ name }) => backupScopeOf(name) === 'all');
  const namesNothing = (set ?? namespace) === undefined;
  if (allNamespaces && !namesNothing)
    throw new OrdinalError('ORD_BACKUP_WHAT', '--all-namespaces takes no application and no -n', {
      action: 'remove one of them',
    });
  if (allNamespaces || (namesNothing && ofCluster.length > 0))
    return {
      backups: allNamespaces ? ofCluster : all,
      judged: ofCluster,
      scopes: clusterScopes(ofCluster, excludeNamespace),
    };
  const found = scopesAskedFor(all, set, namespace).filter(
    (scope) => !matchesAnyNamespace(excludeNamespace, namespaceIn(scope)),
  );
  // If no scope matches, fall back to `all`, because earlier versions did not list every
  // application in the backup of a cluster.
  const scopes =
    found.length === 0 && ofCluster.some(({ info }) => !info?.contains) ? ['all'] : found;
  const isOfSet = scopeFilter(set, namespace);
  const containing = new Set(
    scopes.flatMap((scope) => backupViewsWithScope(all, scope)).map(({ name }) => name),
  );
  const judged = all.filter(({ name }) => containing.has(name) || isOfSet(backupScopeOf(name)));
  const shown = (backup: Backup) =>
    found.length === 1 && !isOfSet(backupScopeOf(backup.name))
      ? { ...backup, ...backupViewForScope(backup, found[0]!) }
      : backup;
  return { backups: judged.map(shown), judged, scopes };
}

function scopesAskedFor(
  all: readonly DescribedBackup[],
  set: string | undefined,
  namespace: string | undefined,
): string[] {
  if (set === undefined && namespace && namespacesIn(all).includes(namespace))
    return [namespaceScope(namespace)];
  const scopes =
    set === undefined ? all.map(({ name }) => backupScopeOf(name)) : all.flatMap(scopesIn);
  return [...new Set(scopes)].filter(scopeFilter(set, namespace));
}

/**
 * Selects the backups that an age check counts. It leaves out those with a time in the future, and
 * with `here` also those that are not known to be of that cluster.
 */
export function selectForAgeCheck(
  all: readonly DescribedBackup[],
  question: Question,
  { nowMs, here }: { readonly nowMs: number; readonly here?: ClusterIdentity | undefined },
) {
  const counted = all.filter(
    ({ name, info }) =>
      !isInFuture(name, nowMs) &&
      !isReplacedDataOfCopy({ info }) &&
      (!here || clusterOriginOf(info, here) === 'own'),
  );
  const { judged, scopes } = selectBackupsToList(counted, question);
  // If no backup counts, what the others contain is reported as having none.
  return { judged, scopes: judged.length > 0 ? scopes : selectBackupsToList(all, question).scopes };
}
