// `ordinal envtest`: its options. The folder and its programs are in envtest/.
import { Command } from 'commander';
import type { ProgramHost } from '../../cluster/host/run-program.ts';
import { nonEmpty } from '../options.ts';

const VARIABLES = `
Environment variables that the programs read when a test starts them:
  ORDINAL_CONTROLLERS       controllers to run, such as garbage-collector,namespace
                            or * (default: none, or * with nodes)
  ORDINAL_NODES             number of nodes that run pods (default: 0)
  ORDINAL_EMULATED_VERSION, ORDINAL_IMAGES, ORDINAL_RUNTIME, ORDINAL_LOG_LEVEL
                            as for \`ordinal up\``;

export function envtestCommand(host: ProgramHost | undefined): Command {
  return new Command('envtest')
    .description("print a folder for KUBEBUILDER_ASSETS, to run envtest's suites on Ordinal")
    .option(
      '--dir <dir>',
      'folder to write etcd, kube-apiserver and kubectl to (default: in the cache directory)',
      nonEmpty,
    )
    .addHelpText('after', VARIABLES)
    .action(async ({ dir }: { dir?: string }) => {
      const { writeAssets } = await import('../../cluster/envtest/write-assets.ts');
      const folder = await writeAssets(dir);
      await host?.precompile('envtest-api-server', async () => {
        await (await import('../../cluster/envtest/warm-up.ts')).warmUp();
      });
      process.stdout.write(`${folder}\n`, () => process.exit());
    });
}
