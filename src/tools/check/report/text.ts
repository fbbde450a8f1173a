// The report of `ordinal check` as text.
import { countWithNoun } from '../../../core/base/pure/text.ts';
import { terminalLine } from '../../../core/base/terminal-text.ts';
import { isPassing } from '../plan/evidence.ts';
import type {
  CheckedStore,
  CheckReport,
  Exploration,
  Failure,
  ScenarioResult,
} from '../plan/report.ts';
import { stepText } from '../plan/schedules/schedule.ts';

const indented = (text: string, indent: string) =>
  text.split('\n').map((line) => `${indent}${terminalLine(line)}`.trimEnd());

/** The first row has the headings. */
export function summaryRows({ scenarios, hasWorkload }: CheckReport): string[][] {
  const row = (scenario: ScenarioResult) => {
    const { name, result, lostWrites, acknowledgedWrites, longestDowntimeSeconds } = scenario;
    const measures = [
      lostWrites === null ? '-' : `${lostWrites} of ${acknowledgedWrites}`,
      longestDowntimeSeconds === null ? '-' : `${longestDowntimeSeconds}s`,
    ];
    const reasons = [...new Set(scenario.failures.map(({ reason }) => reason))].join(', ');
    const gap = result === 'unverified' ? gapText(scenario) : reasons;
    const remark = terminalLine(scenario.skipReason?.replaceAll('\n', '; ') ?? gap);
    const verified = result === 'skipped' ? '-' : scenario.verified;
    return [
      name,
      result,
      verified,
      ...(hasWorkload ? measures : []),
      `${scenario.seconds}s`,
      remark,
    ];
  };
  const measures = hasWorkload ? ['LOST WRITES', 'DOWNTIME'] : [];
  return [['SCENARIO', 'RESULT', 'VERIFIED', ...measures, 'TIME', 'REASON'], ...scenarios.map(row)];
}

function gapText({ stores }: ScenarioResult): string {
  const lacking = stores.filter((evidence) => !isPassing(evidence));
  const names = lacking.map(({ store }) => store).join(', ');
  return lacking.every(({ lacksWrites }) => lacksWrites)
    ? `not tested, because nothing was written to ${names}`
    : `no data of ${names} was compared`;
}

/**
 * The lint findings as lines. They are shown because the manifests may have a risk although every
 * scenario passes.
 */
export const findingLines = ({ findings = [] }: CheckReport): string[] =>
  findings.map(({ severity, object, rule, message }) =>
    terminalLine(`lint ${severity}: ${object} [${rule}]: ${message}`),
  );

/** What was verified for a store, or why nothing was. */
export function storeLine(store: CheckedStore): string {
  const { object, images, verified, workload, detail, accepted } = store;
  const what = {
    writes: `${workload} writes were checked:`,
    files: 'only files were verified:',
    nothing: 'NO DATA was verified, because',
  };
  const excuse = accepted === undefined || workload === 'none' ? '' : ` Accepted: ${accepted}`;
  return terminalLine(`${object} (${images.join(', ')}): ${what[verified]} ${detail}.${excuse}`);
}

export function nextStepLines(report: CheckReport): string[] {
  const steps = new Set(report.stores.flatMap(({ nextStep }) => nextStep ?? []));
  const lines = [...steps].map((step) => `Next step: ${step}`);
  return [...lines, ...acceptanceLines(report)].map(terminalLine);
}

function acceptanceLines({ scenarios, stores, hasWorkload }: CheckReport): string[] {
  const lacking = scenarios
    .filter(({ result }) => result === 'unverified')
    .flatMap((scenario) => scenario.stores.filter((evidence) => !isPassing(evidence)));
  const entries = [...new Set(lacking.map(({ store }) => store))].map(
    (store) => `{ rule: nothing-verified, object: ${store}, reason: Its data may be lost. }`,
  );
  if (entries.length === 0) return [];
  // `--workload none` is suggested only if no store is compared. It applies to every store, so it
  // would otherwise hide a loss that the check can find.
  const comparesAny =
    hasWorkload ||
    [...stores, ...scenarios.flatMap((result) => result.stores)].some(
      (store) => store.verified !== 'nothing',
    );
  const flag = comparesAny ? '' : 'pass --workload none, or ';
  return [
    `To accept a store without verified data, ${flag}add this to the options file (.ordinal.yaml):`,
    `accept: [${entries.join(', ')}]`,
  ];
}

export function explorationLines({ seed, schedules, errors, failure }: Exploration): string[] {
  const ran = `Ran ${countWithNoun(schedules, 'random schedule')} with the seed ${seed}${errors > 0 ? `, and ${errors} more ended with an error` : ''}.`;
  const caveat =
    'The seed fixes the schedules, but not the timing, so another run can end differently.';
  if (!failure) return [`${ran} None of them failed.`, caveat];
  const { reason, steps, foundSteps, reproduced, repetitions } = failure;
  const repeated =
    repetitions > 0
      ? `They failed again in ${reproduced} of ${repetitions} repetitions.`
      : 'The check ended before it had repeated them, and fewer steps may fail too.';
  return [
    `${ran} One with ${countWithNoun(foundSteps, 'step')} failed with ${reason}. The fewest of its steps that still failed are:`,
    ...steps.map((step, index) => terminalLine(`  ${index + 1}. ${stepText(step)}`)),
    `${repeated} ${caveat}`,
  ];
}

export function statelessLines({ stateless = [] }: CheckReport): string[] {
  const line = `Treated as stateless for lack of a PVC, and not verified: ${stateless.join(', ')}.`;
  return stateless.length > 0 ? [terminalLine(line)] : [];
}

export function conclusionOf(report: CheckReport): string {
  const { scenarios, sets, stateless = [], stores, seconds } = report;
  const checked = sets.filter((object) => !stateless.includes(object));
  const count = (result: string) =>
    `${scenarios.filter((other) => other.result === result).length} ${result}`;
  const hasUnverified = scenarios.some(({ result }) => result === 'unverified');
  const results = ['passed', ...(hasUnverified ? ['unverified'] : []), 'failed', 'skipped'];
  const counts = results.map(count).join(', ');
  const errors = scenarios
    .filter((result) => result.isError && !result.isInterrupted)
    .map(({ name }) => name);
  const unread = stores.flatMap(({ unreadMembers = [] }) => unreadMembers);
  const gaps = [
    ...(scenarios.some(({ isInterrupted }) => isInterrupted) ? ['it was interrupted'] : []),
    ...(errors.length > 0 ? [`an error ended ${errors.join(', ')}`] : []),
    ...(unread.length > 0 ? [`${unread.join(', ')} could never be read`] : []),
  ];
  const isBlind = stores.length > 0 && stores.every(({ verified }) => verified === 'nothing');
  return [
    `Checked ${checked.join(', ') || 'nothing'} in ${Math.round(seconds)}s: ${counts}.`,
    ...(gaps.length > 0 ? [`The check is incomplete, because ${gaps.join(', and ')}.`] : []),
    ...(isBlind ? ['No data was verified.'] : []),
    ...statelessLines(report),
  ].join(' ');
}

/** Leaves out what the failure before it has already shown. */
export function failureText({ message, evidence, why, fix }: Failure, before?: Failure): string {
  return [
    ...indented(message, ''),
    ...evidence.flatMap((line) => indented(line, '    ')),
    ...(why === '' || why === before?.why ? [] : ['  ordinal why:', ...indented(why, '    ')]),
    ...(fix === '' || fix === before?.fix ? [] : ['  Usual fix:', ...indented(fix, '    ')]),
  ].join('\n');
}

/** The failures and the notes. */
export function detailsText({ scenarios, notes }: CheckReport): string {
  // A problem that existed before any fault fails every scenario, so it is explained only once.
  const firstLike = ({ message }: Failure) =>
    scenarios.flatMap(({ failures }) => failures).find((failure) => failure.message === message);
  const failed = scenarios
    .filter(({ failures }) => failures.length > 0)
    .flatMap(({ name, failures: all, rerun }) => {
      const failures = all.filter(
        (failure) => !failure.isOlderThanFaults || firstLike(failure) === failure,
      );
      if (failures.length === 0) return [];
      const parts = failures.map(
        (failure, index) => `FAILED ${name}: ${failureText(failure, failures[index - 1])}`,
      );
      return [...parts, '  To run it again and keep its cluster:', `    ${rerun}`].join('\n');
    });
  const allNotes = [
    ...scenarios.flatMap((scenario) => scenario.notes.map((note) => `${scenario.name}: ${note}`)),
    ...notes,
  ].map((note) => indented(`Note: ${note}`, '').join('\n'));
  const blocks = [...failed, ...(allNotes.length > 0 ? [allNotes.join('\n')] : [])];
  return blocks.map((block) => `${block}\n\n`).join('');
}
