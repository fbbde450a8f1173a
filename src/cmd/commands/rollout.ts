// Declares the arguments and options of `ordinal rollout …`.
import { Command } from 'commander';
import { addClusterOptions, durationOption, wholeNumber } from '../options.ts';
import type { RolloutOptions, RolloutVerb } from '../rollout/rollout.ts';

const revisionNumber = wholeNumber(Number.MAX_SAFE_INTEGER);

export function rolloutCommand(): Command {
  const command = new Command('rollout').description(
    'follow, undo, restart or pause the rollout of a set',
  );
  const subcommands = [
    new Command('status')
      .description('wait until the rollout is complete; exits with 1 if it fails or times out')
      .option('--no-watch', 'print the state once; exits with 2 if the rollout is still running'),
    new Command('history')
      .description('list the revisions')
      .option('--revision <n>', 'print the pod template of this revision', revisionNumber),
    changing(new Command('undo'))
      .description('return to the pod template of an earlier revision')
      .option(
        '--to-revision <n>',
        'the revision (default: the last earlier one that has not failed)',
        revisionNumber,
      )
      .option('--allow-failed', 'return to a revision even if its last rollout failed'),
    changing(new Command('restart')).description('replace all pods, as an update does'),
    new Command('pause').description('stop updating pods'),
    changing(new Command('resume')).description('continue a paused rollout'),
  ];
  for (const subcommand of subcommands) command.addCommand(onOneSet(subcommand));
  return command;
}

function changing(command: Command): Command {
  return command
    .option('--wait', 'then wait for the rollout, as `status` does', false)
    .option('--allow-data-loss', 'do not ask before the change loses data');
}

function onOneSet(command: Command): Command {
  return addClusterOptions(command)
    .argument('<set...>', 'the set, such as oset/db or sts/web')
    .addOption(durationOption('--timeout', 'how long to wait', '30m'))
    .showHelpAfterError('(see --help)')
    .action(async (words: string[], options: RolloutOptions) => {
      const { rollout } = await import('../rollout/rollout.ts');
      const code = await rollout(command.name() as RolloutVerb, words, options);
      process.stdout.write('', () => process.exit(code));
    });
}
