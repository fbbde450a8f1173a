// `ordinal learn`: its words on the command line. What it does is in ../learn.
import { Command, InvalidArgumentError, Option } from 'commander';
import type { LearnOptions } from '../learn/in-terminal.ts';
import type { PageOptions } from '../ui/ui.ts';
import { addPageOptions } from './ui.ts';

function stepNumber(text: string): number {
  if (/^[1-7]$/.test(text)) return Number(text);
  throw new InvalidArgumentError('must be a whole number from 1 to 7');
}

export function learnCommand(): Command {
  const command = new Command('learn')
    .description('a lesson on StatefulSets, live on a cluster that is thrown away afterwards')
    .option('--terminal', 'the whole lesson as text, with guesses from standard input')
    .option('--step <n>', 'where to begin', stepNumber, 1)
    .addOption(
      new Option('--runtime <runtime>', 'how pods are run')
        .choices(['auto', 'sandbox', 'process'])
        .default('auto')
        .env('ORDINAL_RUNTIME'),
    );
  return addPageOptions(command).action(
    async (options: LearnOptions & PageOptions & { terminal?: true }) => {
      if (!options.terminal) {
        await (await import('../learn/on-page.ts')).learnOnPage(options);
        process.exit();
      }
      const { learnInTerminal } = await import('../learn/in-terminal.ts');
      process.exit(await learnInTerminal(options));
    },
  );
}
