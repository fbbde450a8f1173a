// Formats suggested steps for this installation and the selected cluster.
import { commandWriter, type WriterOptions } from '../../core/shell/command-writer.ts';
import { MANIFEST, type Command } from './plan/command.ts';
import type { WriteStep } from './written.ts';

export function stepWriter(options: WriterOptions, manifest = MANIFEST): WriteStep {
  const write = commandWriter(options);
  const withManifest = (command: Command) => ({
    ...command,
    args: command.args.map((word) => (word === MANIFEST ? manifest : word)),
  });
  return ({ how, commands }) => ({
    how: write.remedy(how),
    commands: commands
      .map(withManifest)
      .map(write.command)
      // One manifest may stand for several commands.
      .filter((line, at, lines) => !commands[at]?.manifest || line !== lines[at - 1]),
  });
}
