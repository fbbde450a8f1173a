// Declares the options of `ordinal lint`.
import { Command, Option } from 'commander';
import type { ProgramHost } from '../../cluster/host/run-program.ts';
import { addApplicationOptions } from '../application-options.ts';
import { nonEmpty } from '../options.ts';
import { addRepositoryOptions } from '../repository-options.ts';

export function lintCommand(host?: ProgramHost): Command {
  const command = new Command('lint')
    .description('find out from manifests alone whether a change or an upgrade endangers data')
    .argument('[path...]', 'with --since: examine only the applications that have files there');
  addRepositoryOptions(command.optionsGroup('The repository (without -f, -k and --chart):'));
  return addApplicationOptions(command)
    .optionsGroup('Options:')
    .option(
      '--config <file>',
      'a file with options and accepted findings (default: .ordinal.yaml, if it exists)',
      nonEmpty,
    )
    .option('--all', 'also print the warnings that the upgrade does not change')
    .addOption(
      new Option('-o, --output <format>', 'output format')
        .choices(['text', 'json', 'markdown', 'sarif'])
        .default('text'),
    )
    .addHelpText(
      'after',
      '\nExits with 1 if it finds an error, and with 2 if the input is bad or an application was not examined.',
    )
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
    .action(async () => {
      const { lint } = await import('../lint/lint.ts');
      const exitCode = await lint(command);
      if (exitCode === 1) host?.keepCompiledCode();
      process.stdout.write('', () => process.exit(exitCode));
    });
}
