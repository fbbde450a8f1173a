// `ordinal lint`: prints what the rules find in an application.
import type { Command } from 'commander';
import { terminalLine } from '../../base/terminal-text.ts';
import { placesOf } from '../../host/application/finding-places.ts';
import { lintSources } from '../../host/application/lint-sources.ts';
import {
  refuseArguments,
  resolveSources,
  type ApplicationFlags,
} from '../../host/application/resolve-sources.ts';
import { writeFindings } from '../../host/application/write-findings.ts';
import { tiedFolder } from '../../host/lifecycle/tied-folder.ts';
import { misdirected } from '../../lint/plan/acceptance.ts';
import { lintMarkdown } from '../../lint/report/markdown.ts';
import { hasErrors } from '../../lint/report/report.ts';
import { lintSarif } from '../../lint/report/sarif.ts';
import { lintText } from '../../lint/report/text.ts';
import { errorText } from '../command-line.ts';
import { checkCommand } from '../commands/check.ts';
import { applyOptionsFile } from '../options-file.ts';
import { untilInterrupted, warn } from '../until-interrupted.ts';

interface LintFlags extends ApplicationFlags {
  readonly output: 'text' | 'json' | 'markdown' | 'sarif';
  readonly all?: boolean;
}

/** Returns the exit code. */
export async function lint(command: Command): Promise<number> {
  const signal = untilInterrupted();
  let folder: ReturnType<typeof tiedFolder> | undefined;
  try {
    refuseArguments(command.args);
    const options = applyOptionsFile(command, checkCommand());
    if (options) warn(`using the options in ${options.file}`);
    const flags = command.opts<LintFlags>();
    folder = tiedFolder();
    const tools = { signal, environment: process.env, folder: folder.path };
    const sources = await resolveSources(flags, { ...tools, allowsNoPods: true });
    const result = await lintSources(sources, tools, options?.accepted);
    for (const { rule, object } of misdirected(options?.accepted ?? [], result.findings)) {
      warn(`${options?.file} accepts ${rule} for ${object}, but no finding is about that object`);
    }
    const report = writeFindings(result, flags);
    const view = { folds: flags.all !== true };
    const formats = {
      text: () => lintText(report, view),
      json: () => `${JSON.stringify(report, null, 2)}\n`,
      markdown: () => lintMarkdown(report, view),
      sarif: () => lintSarif(report, placesOf(result, flags)),
    };
    process.stdout.write(formats[flags.output]());
    return hasErrors(report) ? 1 : 0;
  } catch (error) {
    const lines = errorText(signal.aborted ? signal.reason : error).split('\n');
    process.stderr.write(lines.map(terminalLine).join('\n'));
    return signal.aborted ? 130 : 2;
  } finally {
    folder?.remove();
  }
}
