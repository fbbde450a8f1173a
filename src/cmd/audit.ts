// `ordinal audit`: prints which data in a cluster is at risk.
import type { Command } from 'commander';
import { openCluster } from '../cluster/host/connection/open-cluster.ts';
import { systemClock } from '../core/base/clock.ts';
import { terminalLine } from '../core/base/terminal-text.ts';
import { linesText, columnsOf } from '../core/base/wrap-text.ts';
import type { ClusterOptions } from '../core/client/open-cluster.ts';
import { auditCluster } from '../tools/audit/audit-cluster.ts';
import { auditMarkdown, auditSarif } from '../tools/audit/report/formats.ts';
import { exitCodeOf } from '../tools/audit/report/report.ts';
import { viewOf, type AuditView } from '../tools/audit/report/view.ts';
import { stepWriter } from '../tools/explain/write-step.ts';
import { stepLines } from '../tools/lint/report/text.ts';
import { errorText } from './error-text.ts';
import { fittedTable } from './fitted-table.ts';
import { applyOptionsFile, type OptionsFile } from './options-file.ts';
import { untilInterrupted, warn } from './until-interrupted.ts';

interface AuditFlags extends ClusterOptions {
  readonly maxAge?: number;
  readonly all?: boolean;
  readonly output: 'text' | 'json' | 'markdown' | 'sarif';
}

const LIMITS = { rows: 40, soundRows: 15, groupsOfRule: 5, hint: 'See --all.' };

export const auditOptionsOf = (flags: AuditFlags, fromFile: OptionsFile | undefined) => ({
  namespace: flags.namespace,
  maxAgeMs: flags.maxAge,
  accepted: fromFile?.acceptedInAudit ?? [],
  acceptedGaps: fromFile?.acceptedUnread ?? new Map<string, string>(),
});

/** Returns the exit code. */
export async function audit(command: Command): Promise<number> {
  const signal = untilInterrupted();
  try {
    const fromFile = applyOptionsFile(command);
    if (fromFile) warn(`using the options in ${fromFile.file}`);
    const flags = command.opts<AuditFlags>();
    const { client, namespace: ownNamespace } = openCluster(flags);
    const options = { ...auditOptionsOf(flags, fromFile), ownNamespace, write: stepWriter(flags) };
    const report = await auditCluster(options, { client, clock: systemClock, signal });
    const view = () => viewOf(report, flags.all ? undefined : LIMITS);
    const formats = {
      text: () => auditText(view()),
      json: () => `${JSON.stringify(report, null, 2)}\n`,
      markdown: () => auditMarkdown(view()),
      sarif: () => auditSarif(report),
    };
    process.stdout.write(formats[flags.output]());
    return exitCodeOf(report);
  } catch (error) {
    const lines = errorText(signal.aborted ? signal.reason : error).split('\n');
    process.stderr.write(lines.map(terminalLine).join('\n'));
    return signal.aborted ? 130 : 2;
  }
}

function auditText({ table, groups, notes, summary }: AuditView): string {
  const columns = columnsOf(process.stdout);
  const paragraphs = [
    ...groups.map(({ severity, objects, rule, message, steps }) => [
      `${severity}: ${objects} [${rule}]`,
      `  ${message}`,
      ...steps.flatMap(stepLines),
    ]),
    [...notes, summary],
  ].map((lines) => linesText(lines, columns));
  const rows = table.map((cells) => cells.map(terminalLine));
  return [...(rows.length > 0 ? [fittedTable(rows, columns, 'VOLUME')] : []), ...paragraphs].join(
    '\n',
  );
}
