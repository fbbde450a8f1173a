// The commands of explanations as they have to be typed here, for the cluster that was asked for.
import type { Command } from './plan/command.ts';
import type { WriteStep } from './written.ts';
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import { asCalledHere, ordinalCommand, shell, word } from '../../core/shell/printed-commands.ts';

export function stepWriter({ kubeconfig, context }: ClusterOptions): WriteStep {
  const cluster = [
    ...(kubeconfig === undefined ? [] : ['--kubeconfig', kubeconfig]),
    ...(context === undefined ? [] : ['--context', context]),
  ];
  return ({ how, commands }) => ({
    how: asCalledHere(how),
    commands: commands.map((command) =>
      command.program === 'ordinal'
        ? ordinalCommand(...command.args, ...cluster)
        : commandText({ ...command, args: [...cluster, ...command.args] }),
    ),
  });
}

function commandText({ program, args, ordinals }: Command): string {
  const argv = [program, ...args];
  return ordinals ? shell.loop(ordinals, argv) : argv.map(word).join(' ');
}
