// The options with which `lint` and `check` find their applications in a git repository.
import type { Command } from 'commander';
import { inputError } from '../tools/lint/render/application-source.ts';
import type { ApplicationFlags } from '../tools/lint/render/resolve-sources.ts';
import { nonEmpty } from './options.ts';

export interface RepositoryFlags extends ApplicationFlags {
  readonly since?: string | undefined;
  readonly app?: string | undefined;
  readonly offline?: boolean | undefined;
  readonly allowExec?: boolean | undefined;
}

export function addRepositoryOptions(command: Command): Command {
  return command
    .option(
      '--since <revision>',
      'compare the working tree with this commit (default: its merge base with the default branch)',
      nonEmpty,
    )
    .option('--offline', 'make no request, and use only the charts and files that are in the cache')
    .option('--allow-exec', 'run the plugins and commands that the repository names');
}

const INPUTS = ['filename', 'kustomize', 'chart'];
const OF_REPOSITORY = ['app', 'since', 'offline', 'allowExec'];
/** The options that a repository specifies for each of its applications. */
const OF_INPUTS =
  /^(recursive|version|repo|values|set(String|File)?|release|namespace|previous\w*)$/;

/**
 * Whether the applications come from the repository. Rejects options that belong to the other input
 * mode.
 */
export function usesRepository(command: Command): boolean {
  const flagsAmong = (isMeant: (name: string) => boolean, sources: readonly string[]) =>
    command.options
      .filter((option) => isMeant(option.attributeName()))
      .filter((option) =>
        sources.includes(command.getOptionValueSource(option.attributeName()) ?? ''),
      )
      .map((option) => `--${option.name()}`);
  const hasInput = flagsAmong((name) => INPUTS.includes(name), ['cli', 'config']).length > 0;
  const [own] = flagsAmong((name) => OF_REPOSITORY.includes(name), ['cli']);
  const [other] = flagsAmong((name) => OF_INPUTS.test(name), ['cli']);
  if (hasInput && own) {
    throw inputError(`${own} is for the applications of a repository, not for -f, -k or --chart`);
  }
  if (!hasInput && other) {
    throw inputError(
      `specify the application with exactly one of -f, -k and --chart, or leave out ${other}`,
    );
  }
  return !hasInput;
}
