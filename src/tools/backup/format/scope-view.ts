// Presents a backup as if only one namespace or application had been backed up. Retention, restores
// and the age check judge these views, so one namespace's problems never affect another. Pure.
import type { DescribedBackup } from './backup-description.ts';
import { namespaceScope, namespaceIn, backupScopeOf } from './backup-format.ts';
import { leftOutFor, namespaceOfLeftOut } from './left-out.ts';
import type { Verification } from './verifications.ts';

/**
 * The backup with only the left-out items, breaks and verifications that concern `scope`. The
 * view of `all` has the problems that belong to no single namespace.
 */
export function backupViewForScope(backup: DescribedBackup, scope: string): DescribedBackup {
  const { name, info, verifications = [] } = backup;
  const isWhole = scope !== 'all' && scope === backupScopeOf(name);
  const ofNamespace = namespaceScope(namespaceIn(scope));
  const counts = ({ scope: tried, failure }: Verification) => {
    if (failure === undefined)
      return scope === 'all' || [scope, backupScopeOf(name), ofNamespace].includes(tried);
    const isInside = scope === ofNamespace && namespaceIn(tried) === namespaceIn(scope);
    return isWhole || isInside || tried === scope || tried === 'all';
  };
  return {
    ...backup,
    info:
      info && !isWhole
        ? {
            ...info,
            leftOut: leftOutFor(info, scope),
            ...(info.breaks && {
              breaks: info.breaks.filter(({ scopes }) => scopes.includes(scope)),
            }),
          }
        : info,
    verifications: verifications.filter(counts),
  };
}

/** The scopes of the applications and namespaces that the backup is known to have. */
export function scopesIn({ name, info }: DescribedBackup): string[] {
  if (backupScopeOf(name) !== 'all') return [backupScopeOf(name), ...(info?.covers ?? [])];
  const { contains = [], volumes = [], leftOut = [] } = info ?? {};
  const partial = leftOut.flatMap((item) => namespaceOfLeftOut(item) ?? []).map(namespaceScope);
  return [...new Set(['all', ...contains, ...volumes.flatMap(({ scopes }) => scopes), ...partial])];
}

/** The namespaces in the backups of a whole cluster, with those that the last one has excluded. */
export function namespacesIn(backups: readonly DescribedBackup[]): string[] {
  const ofCluster = backups.filter(({ name }) => backupScopeOf(name) === 'all');
  const stored = ofCluster.flatMap(scopesIn).filter((scope) => scope !== 'all');
  const excluded = ofCluster.at(-1)?.info?.excluded ?? [];
  return [...new Set([...stored.map(namespaceIn), ...excluded])].toSorted();
}

/**
 * Returns the views of the backups that contain `scope`, or that may contain it as far as their
 * descriptions show.
 */
export function backupViewsWithScope(
  backups: readonly DescribedBackup[],
  scope: string,
): DescribedBackup[] {
  const hasVolumes = backups.some(({ info }) =>
    info?.volumes?.some(({ scopes }) => scopes.includes(scope)),
  );
  const mayHave = ({ name, info }: DescribedBackup) => {
    if (backupScopeOf(name) !== 'all') return false;
    if (!info?.volumes || leftOutFor(info, scope).some(namespaceOfLeftOut)) return true;
    // A backup of an earlier version may contain an application without volumes, because those
    // versions recorded only the applications that have volumes.
    return !info.contains && !hasVolumes;
  };
  return backups
    .filter((backup) => scopesIn(backup).includes(scope) || mayHave(backup))
    .map((backup) => backupViewForScope(backup, scope));
}

/** For messages: `namespace shop`, `the cluster` or `shop.web`. */
export function scopeText(scope: string): string {
  if (scope === 'all') return 'the cluster';
  return scope === namespaceScope(namespaceIn(scope)) ? `namespace ${namespaceIn(scope)}` : scope;
}
