// Declares the arguments and options of `ordinal example`.
import { Command } from 'commander';

export function exampleCommand(): Command {
  return new Command('example')
    .argument('[name]', 'name of the example, such as nginx (default: list the examples)')
    .description('print an example manifest')
    .action(async (name: string | undefined) => {
      const { example } = await import('../example.ts');
      example(name);
      process.exit();
    });
}
