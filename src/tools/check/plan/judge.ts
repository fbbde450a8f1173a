// Computes the result of a run from its history.
import { groupOfFinding } from './advice/advice.ts';
import { advise } from './advice/advise.ts';
import { evidenceOf, outcomeOf, weakestEvidenceOf } from './evidence.ts';
import { eventsOf, type History } from './history.ts';
import { countOf, subtractIds } from './id-ranges.ts';
import {
  toSeconds,
  type Failure,
  type Finding,
  type Outcome,
  type ScenarioResult,
  type Timeline,
} from './report.ts';
import { applyRules } from './rules/find-failures.ts';
import {
  acknowledgedOf,
  longestGap,
  writeRunsWithIds,
  writeOutcomes,
  type WriteOutcome,
} from './write-outcome.ts';

/**
 * The failure reasons whose evidence includes the server's log. For the other reasons, the log is
 * irrelevant.
 */
const WITH_LOG = new Set([
  'not-ready',
  'writes-fail',
  'read-fails',
  'lost-writes',
  'members-disagree',
  'vanished-writes',
  'database-damaged',
]);

export function judgeHistory(history: History, rerun: string): ScenarioResult {
  const { findings, compared, notes } = applyRules(history);
  const logged = findings.find(
    ({ reason, isOlderThanFaults }) => WITH_LOG.has(reason) && !isOlderThanFaults,
  );
  const failures = findings.map((finding) => failureOf(history, finding, finding === logged));
  const skip = failures.length > 0 ? undefined : eventsOf(history, 'skip')[0];
  const outcomes = skip ? [] : writeOutcomes(history);
  const sum = (count: (outcome: WriteOutcome) => number) =>
    outcomes.length > 0
      ? outcomes.reduce((total, writeOutcome) => total + count(writeOutcome), 0)
      : null;
  const gapsMs = outcomes
    .map((writeOutcome) => longestGap(history, writeOutcome))
    .map((gap) => gap.toMs - gap.fromMs);
  const isRead = outcomes.every(({ final }) => final && final.readable.length > 0);
  const stores = skip ? [] : evidenceOf(history, compared);
  const isCompleted = failures.length === 0 && !skip;
  const outcome: Outcome = isCompleted
    ? outcomeOf(stores)
    : { result: skip ? 'skipped' : 'failed', stores };
  return {
    name: history.name,
    ...outcome,
    verified: weakestEvidenceOf(stores),
    compared: skip ? [] : compared,
    ...(skip && { skipReason: skip.cause }),
    ...(skip?.isError && { isError: true }),
    ...(skip?.isInterrupted && { isInterrupted: true }),
    lostWrites: isRead ? sum(({ final }) => countOf(final?.lost ?? [])) : null,
    acknowledgedWrites: sum(({ runs }) => countOf(acknowledgedOf(runs))),
    longestDowntimeSeconds: gapsMs.length > 0 ? toSeconds(Math.max(...gapsMs)) : null,
    seconds: toSeconds(history.durationMs),
    failures,
    notes: [
      ...new Set([
        ...eventsOf(history, 'note').map(({ text }) => text),
        ...(skip ? [] : notes),
        ...notesOf(history),
      ]),
    ],
    rerun,
    timeline: timelineOf(history, outcomes),
  };
}

function failureOf(history: History, finding: Finding, withLog: boolean): Failure {
  const { why = '', logs = [] } = eventsOf(history, 'diagnosis').at(-1) ?? {};
  const log = logs.flatMap(({ member, lines }) => lines.map((line) => `log of ${member}: ${line}`));
  const { object } = groupOfFinding(finding, history) ?? {};
  const earlier = eventsOf(history, 'logged-errors').find(({ group }) => group === object);
  const ofDeleted = earlier?.lines.map((line) => `log of the deleted ${earlier.member}: ${line}`);
  const evidence = [...finding.evidence, ...(withLog ? [...(ofDeleted ?? []), ...log] : [])];
  // `password-regenerated` can end a run while the pods are still starting. Their state is
  // unrelated to the cause, so the output of `ordinal why` is omitted.
  const isAboutPods = finding.reason !== 'password-regenerated';
  return { ...finding, evidence, why: isAboutPods ? why : '', ...advise(finding, history) };
}

function notesOf(history: History): string[] {
  const passwords = history.isFromPrevious ? eventsOf(history, 'passwords') : [];
  return [
    ...passwords.map(({ changed }) => `The upgrade changed a password: ${changed.join('; ')}.`),
    ...eventsOf(history, 'excused').map(
      ({ member }) =>
        `${member} refused to start on its damaged file. That is right, and the other members were compared.`,
    ),
  ];
}

function timelineOf(history: History, outcomes: readonly WriteOutcome[]): Timeline {
  const writes = outcomes.flatMap(({ runs, final }) =>
    runs.flatMap((run) => {
      const parts =
        run.outcome === 'acknowledged'
          ? ([
              ['acknowledged', writeRunsWithIds([run], subtractIds([run.ids], final?.lost ?? []))],
              ['lost', writeRunsWithIds([run], final?.lost ?? [])],
            ] as const)
          : ([['failed', [run]]] as const);
      return parts.flatMap(([outcome, own]) =>
        own.map(({ startMs, endMs, member }) => {
          // An acknowledged write may have been pending throughout a downtime, so only its last 100
          // ms are drawn.
          const fromMs = outcome === 'failed' ? startMs : Math.max(startMs, endMs - 100);
          return { atMs: Math.max(fromMs, 0), endMs: Math.max(endMs, 0), outcome, member };
        }),
      );
    }),
  );
  return {
    durationMs: history.durationMs,
    steps: eventsOf(history, 'step').map(({ atMs, text }) => ({ atMs, text })),
    members: eventsOf(history, 'member').map(({ atMs, name, state }) => ({ atMs, name, state })),
    leaders: eventsOf(history, 'roles').flatMap(({ atMs, database, roles }) => {
      const { members = [] } = history.layout.databases.find(({ name }) => name === database) ?? {};
      return members.map((name) => ({ atMs, name, isLeader: roles[name] === 'leader' }));
    }),
    writes,
  };
}
