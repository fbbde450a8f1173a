// The report of `ordinal check` as text.
import { terminalLine } from '../../base/terminal-text.ts';
import type { CheckReport, Failure, ScenarioResult } from '../plan/report.ts';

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
    const remark = terminalLine(scenario.skipReason ?? reasons);
    return [name, result, ...(hasWorkload ? measures : []), `${scenario.seconds}s`, remark];
  };
  const measures = hasWorkload ? ['LOST WRITES', 'DOWNTIME'] : [];
  return [['SCENARIO', 'RESULT', ...measures, 'TIME', 'REASON'], ...scenarios.map(row)];
}

export function conclusionOf({ scenarios, sets, seconds, hasWorkload }: CheckReport): string {
  const count = (result: string) =>
    `${scenarios.filter((one) => one.result === result).length} ${result}`;
  const counts = ['passed', 'failed', 'skipped'].map(count).join(', ');
  const limit = hasWorkload
    ? ''
    : ' No data was written or compared; add --workload, or --write and --read.';
  return `Checked ${sets.join(', ') || 'nothing'} in ${Math.round(seconds)}s: ${counts}.${limit}`;
}

/** Leaves out what the failure before it has already shown. */
export function failureText({ message, evidence, why, fix }: Failure, before?: Failure): string {
  return [
    ...indented(message, ''),
    ...evidence.flatMap((line) => indented(line, '    ')),
    ...(why === before?.why ? [] : ['  ordinal why:', ...indented(why, '    ')]),
    ...(fix === before?.fix ? [] : ['  Usual fix:', ...indented(fix, '    ')]),
  ].join('\n');
}

/** The failures and the notes. */
export function detailsText({ scenarios, notes }: CheckReport): string {
  const failed = scenarios
    .filter(({ failures }) => failures.length > 0)
    .map(({ name, failures, rerun }) => {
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
