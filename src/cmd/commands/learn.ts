// Declares the arguments and options of `ordinal learn`.
import { Command, InvalidArgumentError, Option } from 'commander';
import type { DashboardServerOptions } from '../dashboard/serve-dashboard.ts';
import type { LearnOptions } from '../learn/in-terminal.ts';
import { addDashboardOptions } from './ui.ts';

function stepNumber(text: string): number {
  if (/^[1-7]$/.test(text)) return Number(text);
  throw new InvalidArgumentError('must be a whole number from 1 to 7');
}

export function learnCommand(): Command {
  const command = new Command('learn')
    .description('take an interactive StatefulSet lesson on a temporary cluster')
    .option('--terminal', 'run the lesson in the terminal instead of a browser')
    .option('--step <n>', 'step to start with, from 1 to 7', stepNumber, 1)
    .addOption(
      new Option(
        '--runtime <runtime>',
        'run pods in Linux namespaces (sandbox) or as plain processes',
      )
        .choices(['auto', 'sandbox', 'process'])
        .default('auto')
        .env('ORDINAL_RUNTIME'),
    );
  return addDashboardOptions(command).action(
    async (options: LearnOptions & DashboardServerOptions & { terminal?: true }) => {
      if (!options.terminal) {
        await (await import('../learn/on-page.ts')).learnInDashboard(options);
        process.exit();
      }
      const { learnInTerminal } = await import('../learn/in-terminal.ts');
      process.exit(await learnInTerminal(options));
    },
  );
}
