// Formats suggested commands for this installation and the selected cluster.
import { MANIFEST, type Command } from './plan/command.ts';
import type { WriteStep } from './written.ts';
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import {
  withLocalInvocation,
  ordinalCommand,
  shell,
  quoteForUserShell,
} from '../../core/shell/printed-commands.ts';

export function stepWriter(
  { kubeconfig, context }: ClusterOptions,
  manifest = MANIFEST,
): WriteStep {
  const cluster = [
    ...(kubeconfig === undefined ? [] : ['--kubeconfig', kubeconfig]),
    ...(context === undefined ? [] : ['--context', context]),
  ];
  const named = (one: string) => (one === MANIFEST ? manifest : one);
  const argvOf = ({ program, args }: Command) => [program, ...cluster, ...args.map(named)];
  const formatCommand = (command: Command) => {
    const { program, args, ordinals, followedBy = [] } = command;
    if (program === 'ordinal') return ordinalCommand(...args, ...cluster);
    if (ordinals) return shell.loop(ordinals, ...[command, ...followedBy].map(argvOf));
    return argvOf(command).map(quoteForUserShell).join(' ');
  };
  return ({ how, commands }) => ({
    how: withLocalInvocation(how),
    commands: commands.map(formatCommand),
  });
}
