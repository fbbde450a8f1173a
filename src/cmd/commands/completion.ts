// Declares the arguments and options of `ordinal completion`.
import { Argument, Command } from 'commander';

export function completionCommand(): Command {
  return new Command('completion')
    .description('print a shell completion script')
    .addArgument(new Argument('<shell>').choices(['bash', 'zsh', 'fish']))
    .action(async (shell: 'bash' | 'zsh' | 'fish', _options: object, command: Command) => {
      const { completionScript } = await import('../completion.ts');
      const script = completionScript(shell, command.parent ?? command);
      process.stdout.write(script, () => process.exit());
    });
}
