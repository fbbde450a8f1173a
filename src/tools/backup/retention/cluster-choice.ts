// Chooses a backup for each namespace when a whole cluster is restored and no backup is named.
// Pure.
import { OrdinalError } from '../../../core/base/errors.ts';
import type { DescribedBackup } from '../format/backup-description.ts';
import {
  namespaceScope,
  namespaceIn,
  backupScopeOf,
  type BackupInfo,
} from '../format/backup-format.ts';
import { clusterOriginOf, recordedIdentity } from '../format/cluster-id.ts';
import { backupViewsWithScope, namespacesIn } from '../format/scope-view.ts';
import { matchesAnyNamespace } from '../plan/namespace-patterns.ts';
import { restoreCommandFor } from './candidates.ts';
import { checkHistoryBreaks, historyBreakText, restoreAdvice, unresolvedBreaks } from './holds.ts';
import { lastBackup, type BackupChoiceOptions } from './last-backup.ts';

export interface ClusterChoice {
  /** For each namespace that does not come from the newest backup: an older one, or the refusal. */
  readonly exceptions: ReadonlyMap<string, string | OrdinalError>;
  readonly warnings: readonly string[];
}

export interface NamespaceChoiceOptions extends Pick<
  BackupChoiceOptions,
  'allowFailed' | 'onSmaller' | 'commandFor'
> {
  readonly excludeNamespace?: readonly string[] | undefined;
}

/** Each namespace of `newest` gets the answer that a restore of that namespace alone would get. */
export function chooseForNamespaces(
  newest: DescribedBackup & { readonly info: BackupInfo },
  all: readonly DescribedBackup[],
  options: NamespaceChoiceOptions,
): ClusterChoice {
  const { allowFailed, excludeNamespace, onSmaller } = options;
  const commandForPart = options.commandFor ?? restoreCommandFor;
  const here = recordedIdentity(newest.info);
  const line = all.filter(
    ({ name, info }) =>
      backupScopeOf(name) === 'all' &&
      name <= newest.name &&
      clusterOriginOf(info, here) !== 'other',
  );
  const tried = (newest.verifications ?? []).filter(({ scope }) => scope !== 'all');
  const namespaces = new Set([
    ...namespacesIn([newest]),
    ...tried.map(({ scope }) => namespaceIn(scope)),
  ]);
  const exceptions = new Map<string, string | OrdinalError>();
  const warnings = unresolvedBreaks(newest, all, undefined)
    .filter(({ group }) => !namespaces.has(namespaceIn(group)))
    .map(
      (historyBreak) =>
        `${historyBreakText(historyBreak, all)}. ${restoreAdvice(historyBreak, { all, info: newest.info })}`,
    );
  for (const namespace of [...namespaces].filter(
    (candidate) => !matchesAnyNamespace(excludeNamespace, candidate),
  )) {
    const scope = namespaceScope(namespace);
    const commandFor = (name: string) => commandForPart(name, { only: namespace });
    const warn = (...texts: readonly string[]) =>
      warnings.push(...texts.map((text) => `namespace ${namespace}: ${text}`));
    try {
      const choice = lastBackup(backupViewsWithScope(line, scope), { here, scope, allowFailed });
      if (newest.info.excluded?.includes(namespace))
        warn(
          `it was excluded from ${newest.name}; ${choice ? `using the older backup ${choice.name}` : 'no backup of the cluster has it'}`,
        );
      if (!choice) continue;
      const chosen = line.find(({ name }) => name === choice.name)!;
      warn(
        ...choice.warnings,
        ...checkHistoryBreaks(chosen, all, { scope, commandFor, onSmaller }),
      );
      if (choice.name !== newest.name) exceptions.set(namespace, choice.name);
    } catch (error) {
      if (!(error instanceof OrdinalError)) throw error;
      exceptions.set(namespace, error);
    }
  }
  return { exceptions, warnings };
}
