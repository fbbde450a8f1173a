// Declares the arguments and options of `ordinal container …`.
import { Command, Option } from 'commander';
import type { EngineCommand } from '../../cluster/host/container/engine.ts';
import { dataDirectory } from '../../cluster/host/directory/data-directory.ts';
import { VERSION } from '../../core/base/version.ts';
import { PACKAGE_ROOT } from '../../core/shell/printed-commands.ts';
import { baseImageOption, engineOption, nonEmpty } from '../options.ts';

export function containerCommand(): Command {
  return new Command('container')
    .description('build or run the image of a cluster in one container')
    .addCommand(build().showHelpAfterError('(see --help)'))
    .addCommand(serve())
    .addCommand(offerPorts(), { hidden: true })
    .addCommand(carryPorts(), { hidden: true });
}

function build(): Command {
  return new Command('build')
    .description('build the cluster image for Docker Compose, Testcontainers and CI services')
    .addOption(engineOption('container engine to build with (default: any that is running)'))
    .addOption(baseImageOption())
    .option('--tag <name>', 'name of the image', nonEmpty, `ordinal-cluster:${VERSION}`)
    .action(async (options: { in?: EngineCommand; baseImage?: string; tag: string }) => {
      const { findEngine } = await import('../../cluster/host/container/engine.ts');
      const { buildImage } = await import('../../cluster/host/container/own-image.ts');
      const engine = await findEngine(options.in && [options.in]);
      await buildImage(engine, { root: PACKAGE_ROOT, baseImage: options.baseImage }, options.tag);
      process.stdout.write(`${options.tag}\n`, () => process.exit());
    });
}

function serve(): Command {
  const handOut = new Option(
    '--hand-out <whom>',
    'who may get the admin kubeconfig from POST /kubeconfig; the container image sets this to anybody',
  )
    .choices(['anybody', 'nobody'])
    .default('nobody')
    .env('ORDINAL_HAND_OUT');
  return new Command('serve')
    .description(
      'run a cluster on port 6443 of all addresses; this is the entry point of the image',
    )
    .argument('[options...]', 'options for `ordinal up`')
    .allowUnknownOption()
    .addOption(handOut)
    .action(async (words: string[], options: { handOut: string }) => {
      const { serveInContainer } = await import('../../cluster/host/container/serve.ts');
      process.exit(await serveInContainer(words, options.handOut === 'anybody'));
    });
}

/** The container's side of the port tunnel. */
function offerPorts(): Command {
  return new Command('offer-ports').action(async () => {
    const { servePortTunnelOnStdio } = await import('../../cluster/host/container/serve.ts');
    await servePortTunnelOnStdio();
    process.exit();
  });
}

/** The host's side of the port tunnel, which `up` starts. */
function carryPorts(): Command {
  return new Command('carry-ports').argument('<dir>').action(async (dataDir: string) => {
    const carrier = await import('../../cluster/host/container/port-carrier.ts');
    await carrier.runPortForwarder(dataDirectory(dataDir));
    process.exit();
  });
}
