// Why writes were lost, as far as their times, the roles and the files show it.
import { DATABASE_OF_WORKLOAD } from '../../../catalog/plan/catalog.ts';
import { storedFiles } from '../data-files.ts';
import { eventsOf, faultStepsOf, filesAt, type History } from '../history.ts';
import { intersectIds, countOf } from '../id-ranges.ts';
import { isReplicated, type DatabaseLayout } from '../layout.ts';
import { PERMISSION_ERROR_PATTERN } from '../log-evidence.ts';
import type { Finding } from '../report.ts';
import { dataLeftBehind } from '../rules/data-left-behind.ts';
import { outsideFiles } from '../rules/data-outside-pvc.ts';
import type { FaultName } from '../schedules/schedule.ts';
import {
  acknowledgedOf,
  lossOf,
  writeOutcomes,
  type WriteLoss,
  type WriteOutcome,
} from '../write-outcome.ts';
import { buildAdvice, type Advice } from './advice.ts';

const entryFor = ({ workload }: DatabaseLayout) =>
  workload === 'commands' ? undefined : DATABASE_OF_WORKLOAD[workload];

const TRADE_OFF = 'If the loss is a trade-off that you have chosen, accept it with --max-loss.';

export function lossAdvice(finding: Finding, history: History): Advice | undefined {
  const database = history.layout.databases.find(({ name }) => name === finding.database);
  const outcome = writeOutcomes(history).find(
    (writeOutcome) => writeOutcome.database === finding.database,
  );
  const loss = outcome && lossOf(history, outcome);
  if (!database || !outcome || !loss) return undefined;
  return (
    misplacedData(history, database) ??
    unwritableVolume(history, database, outcome) ??
    limitedList(database, outcome) ??
    replicationFault(outcome, loss) ??
    bufferedByDesign(database, loss) ??
    unsavedData(history, database, outcome) ??
    followedOldDisk(history) ??
    followedDamagedFile(history, database) ??
    lastWrites(history, database, loss) ??
    startedEmpty(history, database, loss)
  );
}

const membersOf = (history: History, { groups }: DatabaseLayout) =>
  (filesAt(history, 'before')?.members ?? []).filter(({ group }) => groups.includes(group));

function misplacedData(history: History, database: DatabaseLayout): Advice | undefined {
  const [left] = dataLeftBehind(history).findings;
  if (left) return `${left.message} The writes were lost for that reason.`;
  const members = membersOf(history, database);
  const [file] = members.flatMap((member) => outsideFiles(history, member));
  const group = history.layout.groups.find(({ object }) => object === database.groups[0]);
  if (file) {
    const fix = `The server keeps ${file.path} outside its PVCs. Mount a PVC at its data directory.`;
    return buildAdvice(fix, { change: 'persistence', path: file.path }, group);
  }
  const hasNoClaims = members.length > 0 && members.every(({ mounts }) => mounts.length === 0);
  if (!hasNoClaims) return undefined;
  return buildAdvice(
    'The members have no PVC. Turn persistence on.',
    { change: 'persistence' },
    group,
  );
}

/**
 * Advice for a server that may not write to its volume. A permission error in the log is often
 * harmless, so the PVC must also lack the writes.
 */
function unwritableVolume(history: History, database: DatabaseLayout, outcome: WriteOutcome) {
  const denied = eventsOf(history, 'logged-errors').find(
    ({ group, lines }) =>
      database.groups.includes(group) && lines.some((line) => PERMISSION_ERROR_PATTERN.test(line)),
  );
  const isEmpty = membersOf(history, database).every(
    (member) => member.files && storedFiles(member).length === 0,
  );
  if (!denied || !(isEmpty || unsavedData(history, database, outcome))) return undefined;
  return `The writes did not reach the PVC, and ${denied.member} logged that it lacks a permission before it was deleted. Set fsGroup in the securityContext of the pod, or give the volume to the user of the server with chown in an init container.`;
}

function replicationFault(
  { final }: WriteOutcome,
  { runs, allBefore }: WriteLoss,
): string | undefined {
  if ((final?.readable.filter(({ role }) => role === 'leader').length ?? 0) > 1) {
    return 'Two members act as the leader. A member that starts must first ask its peers for the current leader.';
  }
  if (runs.some(({ isFromCutNode }) => isFromCutNode)) {
    return 'A leader that was cut off has accepted writes. Acknowledge a write only when a majority or a synchronous replica has it.';
  }
  if (allBefore?.step.fault !== 'empty-disk') return undefined;
  return 'A member with an empty volume has become the leader, and the others have copied its empty state. Let a member without data start only as a follower, after a failover.';
}

function bufferedByDesign(database: DatabaseLayout, { window }: WriteLoss): string | undefined {
  const isSudden = window?.step.fault === 'crash' || window?.step.fault === 'power-loss';
  return isSudden ? entryFor(database)?.protocol?.neverSyncs : undefined;
}

/** A write reaches a file within this time if the server keeps a journal. */
const JOURNAL_MS = 300;

function unsavedData(history: History, database: DatabaseLayout, { runs }: WriteOutcome) {
  const listedMs = filesAt(history, 'before')?.atMs ?? 0;
  const firstMs = runs.find(({ outcome }) => outcome === 'acknowledged')?.endMs ?? 0;
  const { roles = {} } =
    eventsOf(history, 'roles').find((event) => event.database === database.name) ?? {};
  // Followers are ignored, because they write a file when they copy the leader, even if the
  // database keeps no journal.
  const members = membersOf(history, database).filter(({ member }) => roles[member] !== 'follower');
  if (members.length === 0 || listedMs - firstMs < 2 * JOURNAL_MS) return undefined;
  const isWriting = ({ files }: (typeof members)[number]) =>
    !files ||
    files.some(
      ({ storage, modifiedMs }) => storage === 'claim' && modifiedMs > firstMs + JOURNAL_MS,
    );
  if (members.some(isWriting)) return undefined;
  const setting = entryFor(database)?.protocol?.syncSettings;
  return `No file on the PVCs of the server changed while it acknowledged writes, so they were only in memory. Let the server write a journal${setting ? `: set ${setting}` : ''}.`;
}

/**
 * Returns the member that is the leader at the end of the run, if this fault has hit that member.
 */
function leaderHitBy(history: History, fault: FaultName): string | undefined {
  const last = eventsOf(history, 'reads').findLast(({ isFinal }) => isFinal);
  const leader = last?.members.find(
    (member) => 'ids' in member && member.role === 'leader',
  )?.member;
  const hit = faultStepsOf(history).flatMap((step) => (step.fault === fault ? step.members : []));
  return hit.includes(leader) ? leader : undefined;
}

function followedDamagedFile(history: History, database: DatabaseLayout): string | undefined {
  const truncated = leaderHitBy(history, 'truncate');
  const leader = truncated ?? leaderHitBy(history, 'flip-bit');
  if (leader === undefined) return undefined;
  const strict = truncated && entryFor(database)?.files?.strictLoading;
  const setting = strict ? `: set ${strict}` : '';
  return `${leader} has started on a damaged file, and is the leader. Let the server refuse to start on such a file${setting}.`;
}

function followedOldDisk(history: History): string | undefined {
  const leader = leaderHitBy(history, 'old-disk');
  if (leader === undefined) return undefined;
  return `${leader} has returned with old data, and is the leader. Let a member that starts first compare its data with that of its peers, and follow the one that is ahead.`;
}

function lastWrites(
  history: History,
  database: DatabaseLayout,
  { window, runs, allBefore }: WriteLoss,
) {
  if (!window) return undefined;
  const tradeOff = allBefore ? '' : ` ${TRADE_OFF}`;
  const { fault, members = [] } = window.step;
  const hitAll = database.members.every((member) => members.includes(member));
  if (fault === 'power-loss' && (hitAll || !isReplicated(database))) {
    const setting = entryFor(database)?.protocol?.syncSettings;
    return `The server acknowledges writes before it has synced them to disk. Sync each write first${setting ? `: set ${setting}` : ''}.${tradeOff}`;
  }
  const leaders = eventsOf(history, 'roles')
    .filter((event) => event.database === database.name)
    .flatMap(({ roles }) => Object.keys(roles).filter((member) => roles[member] === 'leader'));
  if (new Set(leaders).size < 2 || runs.length === 0) return undefined;
  return `The leader changed, and the new one did not have the last writes of the old one. Replicate synchronously, and sync writes to disk before they are acknowledged.${tradeOff}`;
}

function startedEmpty(history: History, database: DatabaseLayout, { allBefore }: WriteLoss) {
  if (allBefore?.step.fault !== 'restore') return undefined;
  const hadFiles = membersOf(history, database).some((member) => storedFiles(member).length > 0);
  const [container] = history.layout.groups
    .filter(({ object }) => database.groups.includes(object))
    .flatMap(({ initContainers }) => initContainers);
  if (!hadFiles || container === undefined) return undefined;
  return `The data was on the volume when it was backed up. Check whether the init container ${container} initializes a volume that already has data.`;
}

const isPageSize = (count: number) =>
  count >= 10 && (count % 10 === 0 || count % 25 === 0 || Number.isInteger(Math.log2(count)));

/**
 * Returns advice if the apparent data loss comes from a `read` request that returns only one page.
 */
function limitedList({ workload }: DatabaseLayout, { runs, final }: WriteOutcome) {
  const [read] = final?.readable ?? [];
  if (workload !== 'http' || !final || !read) return undefined;
  const kept = intersectIds(read.ids, acknowledgedOf(runs));
  // A page limit separates two consecutive acknowledged IDs. After a real loss, failed writes would
  // lie between the lost IDs and the kept ones.
  const isNewest = (final.lost.at(-1)?.[1] ?? NaN) + 1 === kept[0]?.[0];
  const isOldest = (kept.at(-1)?.[1] ?? NaN) + 1 === final.lost[0]?.[0];
  if (!isNewest && !isOldest) return undefined;
  const count = countOf(read.ids);
  // A page of the oldest items also includes ID 0, which was written to test the login.
  const length = (isOldest ? [count + 1, count] : [count]).find(isPageSize);
  if (length === undefined) return undefined;
  return `The answer to http.read seems limited to the ${isNewest ? 'newest' : 'oldest'} ${length} items, so the others may still be stored. Let \`read\` in the options file list all IDs, for example with a higher limit in its query.`;
}
