// No pause between acknowledged writes may be longer than `--max-downtime`. Without that limit, a
// rolling restart that stops a replicated database gets a note, and so does a long outage of a
// single server.
import { goDurationText } from '../../../../core/api/meta/go-duration.ts';
import { eventsOf, faultStepsOf, type History } from '../history.ts';
import { isReplicated } from '../layout.ts';
import { toSeconds, type RunName } from '../report.ts';
import { longestGap, writeOutcomes, type WriteGap } from '../write-outcome.ts';
import {
  comparedForEachGroup,
  mergeVerdicts,
  relativeTimeText,
  NOT_APPLIED,
  databaseSuffix,
  type Rule,
  type Verdict,
} from './rule.ts';

/** An election, or a client that connects again, takes about this long. */
const FAILOVER_MS = 2000;

/**
 * The downtime of a single server above which a note is added: during a whole restart, and while
 * its pod is ready.
 */
const RESTART_MS = 30_000;
const WHILE_READY_MS = 10_000;

/** The scenarios in which no application could stay available. */
const OUTAGES: readonly RunName[] = [
  'stop-all',
  'disk-full',
  'restore',
  'power-loss',
  'reinstall',
  'explore',
];

export const downtimeRule: Rule = (history) => {
  if (OUTAGES.includes(history.name)) return NOT_APPLIED;
  // A run that did not reach its final reads already has a more specific failure.
  const outcomes = writeOutcomes(history).filter(({ final }) => final);
  return mergeVerdicts(
    outcomes.map((outcome) => verdictOn(history, outcome.database, longestGap(history, outcome))),
  );
};

function verdictOn(history: History, database: string, gap: WriteGap): Verdict {
  const { maxDowntimeMs = Infinity } = history.limits;
  const compared = comparedForEachGroup(history, database, { what: 'write-gaps', count: 1 });
  const lengthMs = gap.toMs - gap.fromMs;
  const pause = `No write${databaseSuffix(history, database)} succeeded for ${toSeconds(lengthMs)}s`;
  const readiness = rollingReadiness(history, database, gap);
  if (lengthMs <= maxDowntimeMs) {
    const isNoted = readiness !== undefined && lengthMs > FAILOVER_MS;
    const cause = isNoted
      ? `while the members restarted one at a time, although the database has replicas: ${readiness}`
      : longOutage(history, database, gap);
    const notes = cause ? [`${pause} ${cause}. --max-downtime makes that a failure.`] : [];
    return { findings: [], compared, notes };
  }
  const message = `${pause}, and --max-downtime allows ${goDurationText(maxDowntimeMs)}.`;
  const ended = `the downtime ended ${relativeTimeText(history, gap.toMs)}`;
  const evidence = readiness === undefined ? [ended] : [ended, readiness];
  return { findings: [{ reason: 'downtime', database, message, evidence }], compared };
}

/**
 * The faults in which a single server's downtime depends on the server. In the other faults, the
 * check itself decides how long it stays down.
 */
const RESTARTS = new Set(['restart', 'crash', 'rolling-restart', 'upgrade', 'drain']);

function longOutage(history: History, database: string, { fromMs, toMs }: WriteGap) {
  const [member, ...others] =
    history.layout.databases.find(({ name }) => name === database)?.members ?? [];
  const { fault = '' } = faultStepsOf(history).findLast(({ atMs }) => atMs < toMs) ?? {};
  if (others.length > 0 || !RESTARTS.has(fault)) return undefined;
  const last = eventsOf(history, 'member').findLast(
    ({ name, atMs }) => name === member && atMs < toMs,
  );
  const readyMs = last?.state === 'ready' ? toMs - Math.max(last.atMs, fromMs) : 0;
  const during = 'around a restart of its only server';
  if (readyMs > WHILE_READY_MS)
    return `${during}, which was ready for the last ${toSeconds(readyMs)}s of them`;
  return toMs - fromMs > RESTART_MS ? during : undefined;
}

/**
 * If a rolling restart of a replicated database has caused the gap in writes, returns how many
 * members were ready during the gap.
 */
function rollingReadiness(history: History, database: string, { fromMs, toMs }: WriteGap) {
  const layout = history.layout.databases.find(({ name }) => name === database);
  const { fault = '' } = faultStepsOf(history).findLast(({ atMs }) => atMs < toMs) ?? {};
  if (!layout || !isReplicated(layout)) return undefined;
  if (!['restart', 'rolling-restart', 'upgrade'].includes(fault)) return undefined;
  const { members } = layout;
  const changes = eventsOf(history, 'member');
  const isReady = (member: string, timeMs: number) =>
    (changes.findLast(({ name, atMs }) => name === member && atMs <= timeMs)?.state ?? 'ready') ===
    'ready';
  const times = [
    fromMs,
    ...changes.map(({ atMs }) => atMs).filter((ms) => ms > fromMs && ms < toMs),
  ];
  const fewest = Math.min(
    ...times.map((ms) => members.filter((member) => isReady(member, ms)).length),
  );
  return `${fewest < members.length - 1 ? 'at times only' : 'at least'} ${fewest} of its ${members.length} members ${fewest === 1 ? 'was' : 'were'} ready meanwhile`;
}
