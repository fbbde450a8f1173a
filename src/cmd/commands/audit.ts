// Declares the options of `ordinal audit`.
import { Command, Option } from 'commander';
import type { ProgramHost } from '../../cluster/host/run-program.ts';
import { MAX_AGE_HOURS } from '../../tools/audit/plan/max-age.ts';
import { duration, KUBECONFIG_HELP, nonEmpty } from '../options.ts';

export function auditCommand(host?: ProgramHost): Command {
  return new Command('audit')
    .description('show which data in a cluster is at risk, and change nothing')
    .option('--kubeconfig <file>', KUBECONFIG_HELP)
    .option('--context <name>', 'kubeconfig context to use (default: the current context)')
    .option('-n, --namespace <name>', 'examine only this namespace (default: all)', nonEmpty)
    .addOption(new Option('-A, --all-namespaces').hideHelp().conflicts('namespace'))
    .option(
      '--max-age <duration>',
      `how old the last backup may be (default: as its schedule allows, or else ${MAX_AGE_HOURS}h)`,
      duration,
    )
    .option(
      '--config <file>',
      'a file with options and accepted findings (default: .ordinal.yaml, if it exists)',
      nonEmpty,
    )
    .option('--all', 'print all volumes and findings, also the accepted ones')
    .addOption(
      new Option('-o, --output <format>', 'output format')
        .choices(['text', 'json', 'markdown', 'sarif'])
        .default('text'),
    )
    .addHelpText(
      'after',
      '\nExits with 1 if it finds an error, and otherwise with 2 if something could not be read.',
    )
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
    .action(async (_: unknown, command: Command) => {
      const { audit } = await import('../audit.ts');
      const exitCode = await audit(command);
      if (exitCode === 1) host?.keepCompiledCode();
      process.stdout.write('', () => process.exit(exitCode));
    });
}
