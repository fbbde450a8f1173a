// Declares the arguments and options of `ordinal ui`.
import { Command } from 'commander';
import type { UiOptions } from '../dashboard/serve-dashboard.ts';
import { addClusterOptions, wholeNumber } from '../options.ts';

export function uiCommand(): Command {
  const command = new Command('ui').description('open the dashboard in a browser');
  addClusterOptions(command);
  const namespace = command.options.find(({ long }) => long === '--namespace');
  if (namespace)
    namespace.description = 'show only this namespace (default: all that you may read)';
  return addDashboardOptions(command).action(async (options: UiOptions) => {
    const { serveDashboard } = await import('../dashboard/serve-dashboard.ts');
    await serveDashboard(options);
    process.exit();
  });
}

export function addDashboardOptions(command: Command): Command {
  return command
    .option(
      '--port <n>',
      'port of the dashboard on 127.0.0.1; 0 picks a free port',
      wholeNumber(65_535),
      0,
    )
    .option('--no-open', 'print the link instead of opening a browser');
}
