// `ordinal operator`: its words on the command line. What it does is in ../operator.
import { Command } from 'commander';
import type { NewOperatorOptions } from '../operator/new-operator.ts';
import { nonEmpty } from '../options.ts';

export function operatorCommand(): Command {
  return new Command('operator').description('write an operator of your own').addCommand(
    new Command('new')
      .description('make a project with a kind, its controller, tests, image and manifests')
      .argument('<name>', 'of its kind, such as message-queue')
      .option('--group <domain>', 'of its kind', nonEmpty, 'example.com')
      .option('--dir <dir>', 'a new folder (default: NAME-operator)', nonEmpty)
      .action(async (name: string, options: NewOperatorOptions) => {
        const { newOperator } = await import('../operator/new-operator.ts');
        process.stdout.write(newOperator(name, options), () => process.exit());
      }),
  );
}
