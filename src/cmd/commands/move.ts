// Declares the arguments and options of `ordinal move`.
import { Command, Option } from 'commander';
import type { MoveCommandOptions } from '../move/move.ts';
import { addClusterOptions, durationOption, nonEmpty } from '../options.ts';

export function moveCommand(): Command {
  const command = new Command('move')
    .description('move a running Helm release, set or Deployment with its data to another cluster')
    .argument(
      '<what>',
      'what to move: release/shop for a whole Helm release, sts/web, oset/web or deploy/web',
    )
    .requiredOption('--to <context>', 'context of the target cluster', nonEmpty);
  command.option('--dry-run', 'show the steps, sizes and estimated downtime, and change nothing');
  return addClusterOptions(command)
    .option(
      '--other-kubeconfig <file>',
      'kubeconfig file of the target cluster (default: the same file)',
      nonEmpty,
    )
    .option('--back', 'reverse the move; the members return with their current data')
    .option(
      '--at-once',
      'accept a short downtime: stop all pods together, so that they never run in both clusters',
    )
    .addOption(
      new Option(
        '--one-by-one',
        'move members one at a time, even if they cannot reach each other or may elect a leader through the Kubernetes API',
      ).conflicts('atOnce'),
    )
    .option(
      '--allow-different-config',
      'move without asking although Secrets or ConfigMaps of the pods differ between the clusters',
    )
    .option(
      '--storage-class <name>',
      'StorageClass of the new PVCs (default: the class that the claim template names if the target has it, or else the default class)',
      nonEmpty,
    )
    .option(
      '--image <name>',
      'image of the helper pods that copy volumes; it needs Node.js and GNU tar',
      nonEmpty,
    )
    .addOption(durationOption('--timeout', 'how long to wait for any single step', '10m'))
    .action(async (set: string, options: MoveCommandOptions) => {
      const { moveSet } = await import('../move/move.ts');
      const { explainForbidden } = await import('../forbidden.ts');
      await moveSet(set, options).catch(explainForbidden);
      process.exit();
    });
}
