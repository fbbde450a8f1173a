// Lists the choices when a location has the backups of several other clusters, because nothing in
// it tells production from a rehearsal. Each cluster is judged as if it were alone. Pure.
import { OrdinalError } from '../../../core/base/errors.ts';
import { failedVerificationOf, type DescribedBackup } from '../format/backup-description.ts';
import { namespaceIn, backupScopeOf } from '../format/backup-format.ts';
import { groupByCluster, clusterOriginOf } from '../format/cluster-id.ts';
import { isCutShort } from '../format/partial.ts';
import { backupViewForScope, scopesIn } from '../format/scope-view.ts';
import { matchesAnyNamespace } from '../plan/namespace-patterns.ts';
import { candidateLines, restoreCommandFor } from './candidates.ts';
import { chooseForNamespaces, type NamespaceChoiceOptions } from './cluster-choice.ts';
import { heldFor, volumeLossText, unresolvedBreaks, isOfOtherCluster } from './holds.ts';
import { NAME_ONE, type BackupChoiceOptions } from './last-backup.ts';

interface Listing extends BackupChoiceOptions, NamespaceChoiceOptions {
  /** All backups that may be held for the candidates, the oldest first. */
  readonly all: readonly DescribedBackup[];
}

/** Throws OrdinalError `ORD_BACKUP_AMBIGUOUS`, unless a candidate is of this cluster. */
export function refuseSeveralClusters(
  candidates: readonly DescribedBackup[],
  listing: Listing,
): void {
  const { all, here, scope, allowFailed } = listing;
  const backups = candidates.filter(({ info }) => !info?.previous);
  if (backups.some(({ info }) => clusterOriginOf(info, here) === 'own')) return;
  const works = (backup: DescribedBackup) => {
    const view = backupViewForScope(backup, scope ?? backupScopeOf(backup.name));
    return !isCutShort(view.info) && (allowFailed || !failedVerificationOf(view));
  };
  const names = groupByCluster(backups).map((own) => (own.findLast(works) ?? own.at(-1)!).name);
  if (names.length < 2) return;
  const commandFor = (name: string) => {
    const last = all.find((backup) => backup.name === name)!;
    const [first, ...others] =
      scope === 'all' ? clusterChoices(last, listing) : ownChoices(last, listing);
    return [first, ...heldChoices(last, listing), ...others].join('\n    ');
  };
  const lines = candidateLines(names, { all, here, commandFor });
  const message = `this location has backups of ${names.length} other clusters, so nothing was changed; these are their last ones:${lines}`;
  throw new OrdinalError('ORD_BACKUP_AMBIGUOUS', message, { action: NAME_ONE });
}

/** A backup that a restore would not choose by itself gets no command on its cluster's line. */
function ownChoices(last: DescribedBackup, listing: Listing): string[] {
  const { all, scope, commandFor = restoreCommandFor } = listing;
  const command = commandFor(last.name);
  return unresolvedBreaks(last, all, scope).some(({ state }) => state === 'total')
    ? ['its last backup does not continue the earlier data', `for the new data: ${command}`]
    : [command];
}

/** A named backup is restored as it is, so a namespace from another needs its own command. */
function clusterChoices(last: DescribedBackup, listing: Listing): string[] {
  const { all, commandFor = restoreCommandFor } = listing;
  const { exceptions } = chooseForNamespaces({ ...last, info: last.info! }, all, listing);
  const stored = new Set((last.info?.contains ?? scopesIn(last)).map(namespaceIn));
  const except = [...exceptions.keys()].filter((key) => stored.has(key));
  const commands = [commandFor(last.name, { except })];
  const refusals: string[] = [];
  for (const [only, choice] of exceptions) {
    if (typeof choice === 'string') commands.push(commandFor(choice, { only }));
    else {
      const reason =
        choice.code === 'ORD_BACKUP_BREAK' ? 'it has lost its earlier data' : choice.message;
      const anyway = stored.has(only)
        ? `; for its new data: ${commandFor(last.name, { only })}`
        : '';
      refusals.push(`that leaves out namespace ${only}, because ${reason}${anyway}`);
    }
  }
  // The first command fails if nothing else is missing, which must not stop the others.
  return [commands.join('; '), ...refusals];
}

function heldChoices(last: DescribedBackup, listing: Listing): string[] {
  const { all, scope, excludeNamespace, commandFor = restoreCommandFor } = listing;
  return unresolvedBreaks(last, all, scope).flatMap((historyBreak) => {
    const [held = historyBreak.before] = heldFor(historyBreak, all);
    const only = namespaceIn(historyBreak.group);
    // Each cluster's backups are listed under that cluster.
    if (isOfOtherCluster(historyBreak, { all, info: last.info })) return [];
    if (matchesAnyNamespace(excludeNamespace, only)) return [];
    const command = commandFor(held, scope === 'all' ? { only } : {});
    return `for the earlier data, which is held because ${volumeLossText(historyBreak)}: ${command}`;
  });
}
