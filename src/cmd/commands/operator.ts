// Declares the arguments and options of `ordinal operator`.
import { Command } from 'commander';
import type { NewOperatorOptions } from '../../operator/scaffold/new-operator.ts';
import { nonEmpty } from '../options.ts';

export function operatorCommand(): Command {
  return new Command('operator').description('create an operator project in TypeScript').addCommand(
    new Command('new')
      .description('create a project with a custom resource, a controller, tests and manifests')
      .argument('<name>', 'name of the custom resource, such as message-queue')
      .option('--group <domain>', 'API group of the custom resource', nonEmpty, 'example.com')
      .option('--dir <dir>', 'folder to create (default: NAME-operator)', nonEmpty)
      .action(async (name: string, options: NewOperatorOptions) => {
        const { newOperator } = await import('../../operator/scaffold/new-operator.ts');
        process.stdout.write(newOperator(name, options), () => process.exit());
      }),
  );
}
