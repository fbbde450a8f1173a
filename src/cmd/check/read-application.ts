// The application of `ordinal check`: from its flags, or with --app from the repository.
import type { Command } from 'commander';
import { terminalLine } from '../../core/base/terminal-text.ts';
import {
  inputError,
  type ProcessContextWithFolder,
} from '../../tools/lint/render/application-source.ts';
import {
  resolveSources,
  type ApplicationSources,
} from '../../tools/lint/render/resolve-sources.ts';
import { usesRepository } from '../repository-options.ts';
import { warn } from '../until-interrupted.ts';
import type { CheckFlags } from './check-flags.ts';

export async function readApplication(
  command: Command,
  tools: ProcessContextWithFolder,
): Promise<ApplicationSources> {
  const flags = command.opts<CheckFlags>();
  if (!usesRepository(command)) {
    return await resolveSources(flags, { ...tools, allowsNoPods: flags.dryRun === true });
  }
  if (flags.app === undefined) {
    throw inputError(
      'specify the application with exactly one of -f, -k and --chart',
      'in a GitOps repository, name one of its applications with --app',
    );
  }
  const [{ readRepository }, { sourcesOfApplication }] = await Promise.all([
    import('../../tools/lint/repository/read-repository.ts'),
    import('../../tools/lint/repository/application-sources.ts'),
  ]);
  const repository = await readRepository({ ...flags, cwd: process.cwd() }, tools);
  const { leftOut, ...sources } = await sourcesOfApplication(flags.app, repository);
  const upgrade = sources.previous
    ? `its upgrade from ${repository.baseName}`
    : 'no upgrade, because it has no other version in the base';
  warn(terminalLine(`checking ${flags.app} with ${upgrade}`));
  if (leftOut.length > 0) {
    warn(terminalLine(`objects of these kinds are not installed: ${leftOut.join(', ')}`));
  }
  return sources;
}
