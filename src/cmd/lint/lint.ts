// `ordinal lint`: prints what the rules find in an application, or in those of a repository.
import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import { selfDeletingFolder } from '../../cluster/host/lifecycle/self-deleting-folder.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { terminalLine } from '../../core/base/terminal-text.ts';
import { columnsOf } from '../../core/base/wrap-text.ts';
import { InvalidManifestError } from '../../tools/lint/invalid-manifest-error.ts';
import { unusedEntries } from '../../tools/lint/plan/acceptance.ts';
import type { ProcessContextWithFolder } from '../../tools/lint/render/application-source.ts';
import { findingLocationsOf, fieldFinder } from '../../tools/lint/render/finding-places.ts';
import { lintSources } from '../../tools/lint/render/lint-sources.ts';
import { OPTIONS_FILE, optionsFileIn } from '../../tools/lint/render/options-file-names.ts';
import {
  refuseArguments,
  resolveSources,
  type ApplicationSources,
} from '../../tools/lint/render/resolve-sources.ts';
import { writeFindings } from '../../tools/lint/render/write-findings.ts';
import { acceptEntryText, withAcceptEntries } from '../../tools/lint/report/entries.ts';
import { lintMarkdown } from '../../tools/lint/report/markdown.ts';
import { exitCodeOf } from '../../tools/lint/report/report.ts';
import { lintSarif } from '../../tools/lint/report/sarif.ts';
import { lintText } from '../../tools/lint/report/text.ts';
import { tryGitOutput } from '../../tools/lint/repository/git/run-git.ts';
import { unreadDeclarations } from '../../tools/lint/repository/unread-declarations.ts';
import { checkCommand } from '../commands/check.ts';
import { errorText } from '../error-text.ts';
import { applyOptionsFile, type OptionsFile } from '../options-file.ts';
import { usesRepository, type RepositoryFlags } from '../repository-options.ts';
import { untilInterrupted, warn } from '../until-interrupted.ts';
import type { RepositoryInvocation } from './lint-repository.ts';

interface LintFlags extends RepositoryFlags {
  readonly output: 'text' | 'json' | 'markdown' | 'sarif';
  readonly all?: boolean;
}

/** Returns the exit code. */
export async function lint(command: Command): Promise<number> {
  const signal = untilInterrupted();
  let folder: ReturnType<typeof selfDeletingFolder> | undefined;
  try {
    if (command.getOptionValue('since') === undefined)
      refuseArguments(command.args, 'in a repository, paths follow --since REVISION');
    const options = applyOptionsFile(command, {
      partner: checkCommand(),
      ofRepository: await fileAtRoot(command, signal),
    });
    if (options) warn(`using the options in ${options.file}`);
    const flags = command.opts<LintFlags>();
    const isRepository = usesRepository(command);
    folder = selfDeletingFolder();
    const tools = { signal, environment: process.env, folder: folder.path };
    const { report: found, places } = isRepository
      ? await ofRepository({ flags, paths: command.args, options }, tools)
      : await ofInput(flags, options, tools);
    const report = withAcceptEntries(found, options?.file ?? OPTIONS_FILE);
    const view = { folds: flags.all !== true };
    const formats = {
      text: () => lintText(report, view, columnsOf(process.stdout)),
      json: () => `${JSON.stringify(report, null, 2)}\n`,
      markdown: () => lintMarkdown(report, view),
      sarif: () => lintSarif(report, places?.()),
    };
    process.stdout.write(formats[flags.output]());
    return exitCodeOf(report);
  } catch (error) {
    const lines = errorText(signal.aborted ? signal.reason : error).split('\n');
    process.stderr.write(lines.map(terminalLine).join('\n'));
    return signal.aborted ? 130 : 2;
  } finally {
    folder?.remove();
  }
}

/**
 * Returns the options file at the repository's root, if the command runs in a subfolder without an
 * options file of its own.
 */
async function fileAtRoot(command: Command, signal: AbortSignal): Promise<string | undefined> {
  const isGiven = ['config', 'filename', 'kustomize', 'chart'].some(
    (name) => command.getOptionValueSource(name) === 'cli',
  );
  if (isGiven || optionsFileIn('.') || existsSync('.git')) return undefined;
  const git = { signal, environment: process.env, cwd: process.cwd() };
  return optionsFileIn((await tryGitOutput(['rev-parse', '--show-cdup'], git)) ?? '.');
}

async function ofRepository(invocation: RepositoryInvocation, tools: ProcessContextWithFolder) {
  const { lintRepository } = await import('./lint-repository.ts');
  return { report: await lintRepository(invocation, tools), places: undefined };
}

async function ofInput(
  flags: LintFlags,
  options: OptionsFile | undefined,
  tools: ProcessContextWithFolder,
) {
  const sources = await withDefaults(await resolveSources(flags, { ...tools, allowsNoPods: true }));
  const result = await lintSources(sources, tools, options?.accepted).catch((error: unknown) => {
    throw withPlace(error, flags);
  });
  const { previous, current } = result.change.renders;
  const objects = [...(previous ?? []), ...current];
  const applications = unreadDeclarations(objects, options?.acceptedUnexamined);
  const run = { findings: result.findings, objects, isUpgrade: previous !== undefined };
  const unused = unusedEntries(options?.accepted ?? [], run).map(acceptEntryText);
  return {
    report: {
      ...writeFindings(result, flags),
      applications,
      ...(unused.length > 0 && { unusedEntries: unused }),
    },
    places: () => findingLocationsOf(result, flags),
  };
}

/**
 * Adds the file and line of an invalid value to the error, unless that value is in the previous
 * version's manifests.
 */
function withPlace(error: unknown, flags: LintFlags): unknown {
  if (!(error instanceof InvalidManifestError) || error.isOfPrevious) return error;
  const place = fieldFinder(flags)(error.invalid);
  return place
    ? new OrdinalError(error.code, `${error.message} (${place.file}:${place.line})`)
    : error;
}

async function withDefaults(sources: ApplicationSources): Promise<ApplicationSources> {
  if (sources.current.kind === 'chart') return sources;
  const { withoutVariables } = await import('../../tools/lint/repository/unset-variables.ts');
  const objects = new Set<string>();
  const settled = withoutVariables(sources, (object) => objects.add(object));
  for (const object of objects) {
    warn(
      terminalLine(
        `${object} has variables: their defaults were used, and fields without one were not examined`,
      ),
    );
  }
  return settled;
}
