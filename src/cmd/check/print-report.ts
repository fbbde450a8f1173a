// Prints the report of `ordinal check`, and writes its files.
import { writeFileSync } from 'node:fs';
import { styleText } from 'node:util';
import { textTable } from '../../core/base/pure/text-table.ts';
import { terminalLine } from '../../core/base/terminal-text.ts';
import type { CheckReport, StoreSummary } from '../../tools/check/plan/report.ts';
import { htmlReport } from '../../tools/check/report/html.ts';
import { junitReport } from '../../tools/check/report/junit.ts';
import {
  conclusionOf,
  detailsText,
  explorationLines,
  findingLines,
  nextStepLines,
  storeLine,
  summaryRows,
} from '../../tools/check/report/text.ts';
import type { LintReport, WrittenApplication } from '../../tools/lint/report/report.ts';
import type { CheckFlags } from './check-flags.ts';

const printJson = (value: object) => process.stdout.write(`${JSON.stringify(value, null, 2)}\n`);

interface Circumstances {
  readonly applications?: LintReport['applications'] | undefined;
  readonly isComplete: boolean;
}

export function printReport(
  report: CheckReport,
  { output, junit, html }: CheckFlags,
  { applications, isComplete }: Circumstances,
): void {
  // The timelines are long, so they appear only in the HTML report.
  const scenarios = report.scenarios.map((scenario) => ({ ...scenario, timeline: undefined }));
  if (output === 'json') printJson({ ...report, scenarios, applications });
  else
    process.stdout.write(
      isComplete || hasTable(report) ? formatReport(report) : partialTextOf(report),
    );
  if (junit !== undefined) writeFileSync(junit, junitReport(report));
  if (html !== undefined) writeFileSync(html, htmlReport(report));
}

/**
 * Whether to print the table. After an error before the first scenario, it would only repeat that
 * error.
 */
const hasTable = ({ scenarios }: CheckReport) =>
  scenarios.some(({ isError, isInterrupted }) => isInterrupted || !isError);

const COLOURS = { writes: 'green', files: 'blue', nothing: 'yellow' } as const;

function paint(colour: Parameters<typeof styleText>[0], text: string): string {
  return process.stdout.isTTY && process.stdout.hasColors() ? styleText(colour, text) : text;
}

/**
 * Formats the summary table. A failed row is red, a skipped row is plain, and other rows are
 * coloured by what the scenario verified.
 */
function tableOf(report: CheckReport): string {
  const [headings, ...rows] = textTable(summaryRows(report)).split('\n');
  const painted = rows.map((row, index) => {
    const { result = 'skipped', verified = 'nothing' } = report.scenarios[index] ?? {};
    if (result === 'skipped') return row;
    return result === 'failed' ? paint('red', row) : paint(COLOURS[verified], row);
  });
  return [headings, ...painted].join('\n');
}

function partialTextOf(report: CheckReport): string {
  const lines = report.exploration ? explorationLines(report.exploration) : [];
  return detailsText(report) + lines.map((line) => `${line}\n`).join('');
}

function formatReport(report: CheckReport): string {
  const lines = [
    ...(report.exploration ? explorationLines(report.exploration) : []),
    ...report.stores.map((store) => paint(COLOURS[store.verified], storeLine(store))),
    ...findingLines(report),
    conclusionOf(report),
    ...nextStepLines(report),
  ];
  return `\n${detailsText(report)}${tableOf(report)}\n${lines.join('\n')}\n`;
}

export function printStores(
  stores: readonly StoreSummary[],
  { output }: CheckFlags,
  unread: readonly WrittenApplication[],
): void {
  if (output === 'json')
    return void printJson({ stores, ...(unread.length > 0 && { applications: unread }) });
  const rows = stores.map(({ object, workload, credentials = '-', images }) =>
    [object, workload, credentials, images.join(', ') || 'chosen by its operator'].map(
      terminalLine,
    ),
  );
  const none =
    'No pod mounts a PVC, so the application keeps no data through a restart. A check that verifies no data exits with 2.\n';
  const table =
    rows.length > 0 && textTable([['STORE', 'WORKLOAD', 'CREDENTIALS', 'IMAGES'], ...rows]);
  const lines = unread.map(({ name, reason }) => `${terminalLine(`${name}: ${reason}`)}\n`);
  process.stdout.write([table || (unread.length > 0 ? '' : none), ...lines].join(''));
}
