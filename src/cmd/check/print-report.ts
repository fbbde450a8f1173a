// Prints the report of `ordinal check`, and writes its files.
import { writeFileSync } from 'node:fs';
import { terminalLine } from '../../base/terminal-text.ts';
import type { CheckReport, StoreSummary } from '../../check/plan/report.ts';
import { htmlReport } from '../../check/report/html.ts';
import { junitReport } from '../../check/report/junit.ts';
import {
  conclusionOf,
  detailsText,
  explorationLines,
  storeLines,
  summaryRows,
} from '../../check/report/text.ts';
import type { LintReport, WrittenApplication } from '../../lint/report/report.ts';
import { textTable } from '../text-table.ts';
import type { CheckFlags } from './check-flags.ts';

const printJson = (value: object) => process.stdout.write(`${JSON.stringify(value, null, 2)}\n`);

type Findings = Pick<LintReport, 'findings'> & {
  applications?: LintReport['applications'] | undefined;
};

export function printReport(
  report: CheckReport,
  { output, junit, html }: CheckFlags,
  { findings, applications, isComplete }: Findings & { isComplete: boolean },
): void {
  // The timelines are long, so they are only in the page.
  const scenarios = report.scenarios.map((scenario) => ({ ...scenario, timeline: undefined }));
  if (output === 'json') printJson({ ...report, scenarios, findings, applications });
  else process.stdout.write(isComplete ? textOf(report) : partialTextOf(report));
  if (junit !== undefined) writeFileSync(junit, junitReport(report));
  if (html !== undefined) writeFileSync(html, htmlReport(report));
}

function partialTextOf(report: CheckReport): string {
  const lines = report.exploration ? explorationLines(report.exploration) : [];
  return detailsText(report) + lines.map((line) => `${line}\n`).join('');
}

function textOf(report: CheckReport): string {
  const lines = [
    ...(report.exploration ? explorationLines(report.exploration) : []),
    ...storeLines(report),
    conclusionOf(report),
  ];
  return `\n${detailsText(report)}${textTable(summaryRows(report))}\n${lines.join('\n')}\n`;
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
  const none = 'No pod mounts a PVC, so the application keeps no data through a restart.\n';
  const table =
    rows.length > 0 && textTable([['STORE', 'WORKLOAD', 'CREDENTIALS', 'IMAGES'], ...rows]);
  const lines = unread.map(({ name, reason }) => `${terminalLine(`${name}: ${reason}`)}\n`);
  process.stdout.write([table || (unread.length > 0 ? '' : none), ...lines].join(''));
}
