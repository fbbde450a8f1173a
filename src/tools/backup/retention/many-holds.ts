// Holds that pile up, as those of preview namespaces do: the warning about them, and which of them
// `backup release` ends for a pattern. Pure.
import { commandLines, commandOf } from '../../../core/base/pure/command.ts';
import { abbreviatedList } from '../../../core/volume-copy/plan/tar-messages.ts';
import type { DescribedBackup } from '../format/backup-description.ts';
import { namespaceIn, backupScopeOf } from '../format/backup-format.ts';
import { groupByCluster } from '../format/cluster-id.ts';
import { scopesIn } from '../format/scope-view.ts';
import type { HistoryBreak } from '../format/volume-record.ts';
import { isPattern, matchesNamespace } from '../plan/namespace-patterns.ts';
import { heldBackups } from './holds.ts';
import { expiredBackups, hasRules, type RetentionPolicy } from './retention.ts';

const namespaceOfHold = ({ group }: HistoryBreak) => namespaceIn(group);

/**
 * Returns a test for the namespaces that whole-cluster backups no longer store, because they were
 * deleted or excluded. `all` has the oldest first.
 */
function departureTest(all: readonly DescribedBackup[]): (namespace: string) => boolean {
  const clusters = groupByCluster(all.filter(({ name }) => backupScopeOf(name) === 'all'));
  const namespacesOf = (backups: readonly DescribedBackup[]) =>
    new Set(backups.flatMap(scopesIn).map(namespaceIn));
  const ever = namespacesOf(clusters.flat());
  const now = namespacesOf(clusters.map((cluster) => cluster.at(-1)!));
  return (namespace) => ever.has(namespace) && !now.has(namespace);
}

/**
 * The namespaces for which each backup is to be released. A pattern skips the namespaces that are
 * still backed up, because their holds may be for a loss that nobody has noticed yet.
 */
export function planHoldRelease(all: readonly DescribedBackup[], pattern: string) {
  const hasDeparted = departureTest(all);
  const releases = new Map<string, string[]>();
  const spared = new Set<string>();
  for (const [backup, holds] of heldBackups(all)) {
    for (const namespace of new Set(holds.map(namespaceOfHold))) {
      if (!matchesNamespace(pattern, namespace)) continue;
      if (isPattern(pattern) && !hasDeparted(namespace)) spared.add(namespace);
      else releases.set(backup, [...(releases.get(backup) ?? []), namespace]);
    }
  }
  return { releases, spared: [...spared] };
}

interface Counting {
  /** The backups that may record a hold, the oldest first. */
  readonly all: readonly DescribedBackup[];
  readonly policy: RetentionPolicy;
  /** The location, as the user has named it. */
  readonly source?: string | undefined;
}

/** One warning if more of `backups` stay only for a hold than for any other reason. */
export function manyHoldsWarnings(
  backups: readonly DescribedBackup[],
  { all, policy, source = 'SOURCE' }: Counting,
): string[] {
  const holds = heldBackups(all);
  const expired = hasRules(policy) ? expiredBackups(backups, policy) : backups;
  const held = expired.filter(({ name }) => holds.has(name));
  const kept = backups.length - held.length;
  if (held.length <= kept) return [];
  const count = `warning: ${held.length} backups are held, and only ${kept} ${kept === 1 ? 'is' : 'are'} kept otherwise`;
  const holders = held.flatMap(({ name }) => [...new Set(holds.get(name)!.map(namespaceOfHold))]);
  // No command is suggested for a namespace in which a volume may still lack its data.
  const isOpen = ({ state, losses }: HistoryBreak) =>
    state === 'total' || (state === 'partial' && losses.some(({ cause }) => cause !== 'gone'));
  const unsettled = new Set([...holds.values()].flat().filter(isOpen).map(namespaceOfHold));
  const hasDeparted = departureTest(all);
  const pattern = commonPattern(
    holders.flatMap((holder) =>
      hasDeparted(holder) ? patternsFor(holder) : unsettled.has(holder) ? [] : holder,
    ),
  );
  if (!pattern) return [`${count}; \`ordinal backup list\` shows the reason for each`];
  const names = abbreviatedList([
    ...new Set([...planHoldRelease(all, pattern).releases.values()].flat()),
  ]);
  const prevention = isPattern(pattern)
    ? ' Use --exclude-namespace with a pattern for namespaces that come and go.'
    : '';
  // The address of a restic repository may contain a password.
  const location = /\/\/[^/]*@/.test(source) ? 'SOURCE' : source;
  const release = commandOf('ordinal', 'backup', 'release', location, '-n', pattern);
  return [
    `${count}.${prevention} To let retention delete the last copies of the earlier data of ${names}, run:${commandLines([release])}`,
  ];
}

/** `shop-pr7` gives `shop-*`, `shop-pr*` and itself. */
const patternsFor = (namespace: string) => [
  ...[...namespace.matchAll(/-|[a-z](?=\d)/g)].map(
    ({ index }) => `${namespace.slice(0, index + 1)}*`,
  ),
  namespace,
];

/**
 * The narrowest pattern that is more than half as frequent as the most frequent one. Among many
 * `shop-pr-N` and one `shop-production`, that is `shop-pr-*`. A single hold is no pattern, and
 * may be that of a namespace that was deleted by mistake.
 */
function commonPattern(patterns: readonly string[]): string | undefined {
  const counts = new Map<string, number>();
  for (const pattern of patterns) counts.set(pattern, (counts.get(pattern) ?? 0) + 1);
  const most = Math.max(...counts.values());
  const fixedLength = (pattern: string) => pattern.replace('*', '').length;
  return [...counts.keys()]
    .filter((key) => counts.get(key)! > Math.max(most / 2, 1))
    .toSorted((one, other) => fixedLength(other) - fixedLength(one))[0];
}
