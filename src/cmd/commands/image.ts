// Declares the arguments and options of `ordinal image …`.
import { Command, Option } from 'commander';
import { formatBytes } from '../../core/api/meta/byte-size.ts';
import { VERSION } from '../../core/base/version.ts';
import type { ControllerImageOptions } from '../../cluster/host/image/controller-image.ts';
import {
  baseImageOption,
  dataDirOption,
  engineOption,
  nameOption,
  nonEmpty,
  outputOption,
} from '../options.ts';
import { PACKAGE_ROOT } from '../../core/shell/printed-commands.ts';
import {
  resolveClusterLocation,
  type ClusterLocationOptions,
} from '../../cluster/host/lifecycle/cluster-location.ts';

export function imageCommand(): Command {
  const command = new Command('image').description(
    "manage local container images, or build the controller's image",
  );
  for (const subcommand of [list(), pull(), load(), remove(), prune()]) {
    subcommand.addOption(nameOption()).addOption(dataDirOption());
    command.addCommand(subcommand.showHelpAfterError('(see --help)'));
  }
  return command.addCommand(controller().showHelpAfterError('(see --help)'));
}

/**
 * If the cluster is in a container, runs the `image` command there and exits. Otherwise does
 * nothing.
 */
async function runInContainer(
  options: ClusterLocationOptions,
  words: readonly string[],
): Promise<void> {
  const container = await import('../../cluster/host/container/run-in-container.ts');
  await container.runInContainer(resolveClusterLocation(options).dataDir, ['image', ...words]);
}

function list(): Command {
  return new Command('ls')
    .alias('list')
    .description('list the local images')
    .addOption(outputOption())
    .action(async (options: ClusterLocationOptions & { output: 'text' | 'json' }) => {
      await runInContainer(options, ['ls', `--output=${options.output}`]);
      const { listImages } = await import('../image/image-list.ts');
      await listImages(resolveClusterLocation(options).dataDir, options.output);
      process.exit();
    });
}

function pull(): Command {
  return new Command('pull')
    .argument('<name...>', 'images to pull, such as postgres:17 or ghcr.io/owner/app@sha256:…')
    .description('pull images from their registries')
    .action(async (names: string[], options: ClusterLocationOptions) => {
      await runInContainer(options, ['pull', '--', ...names]);
      const { pullImages } = await import('../image/image-pull.ts');
      process.exit(await pullImages(resolveClusterLocation(options).dataDir, names));
    });
}

function load(): Command {
  const tag = new Option('--tag <name>', 'additional name for the loaded image');
  return new Command('load')
    .argument(
      '<source...>',
      'an archive, an OCI layout, - for standard input, or the name of an image in Docker or Podman',
    )
    .description('load images from archives, or from Docker or Podman')
    .addOption(tag.argParser(nonEmpty))
    .action(async (sources: string[], options: ClusterLocationOptions & { tag?: string }) => {
      const { loadImages } = await import('../image/image-load.ts');
      const { dataDir } = resolveClusterLocation(options);
      const { loadImagesInContainer } =
        await import('../../cluster/host/container/run-in-container.ts');
      await loadImagesInContainer(dataDir, { sources, tag: options.tag });
      process.exit(await loadImages({ dataDir, sources, tag: options.tag }));
    });
}

function remove(): Command {
  return new Command('rm')
    .argument('<name...>', 'names or IDs of the images')
    .description('remove images that no container uses')
    .action(async (names: string[], options: ClusterLocationOptions) => {
      await runInContainer(options, ['rm', '--', ...names]);
      const { removeImages } = await import('../image/image-remove.ts');
      await removeImages(resolveClusterLocation(options).dataDir, names);
      process.exit();
    });
}

function prune(): Command {
  return new Command('prune')
    .description('remove untagged images that no container uses')
    .option('-a, --all', 'also remove tagged images that no container uses', false)
    .action(async (options: ClusterLocationOptions & { all: boolean }) => {
      await runInContainer(options, ['prune', ...(options.all ? ['--all'] : [])]);
      const { pruneImages } = await import('../image/image-remove.ts');
      await pruneImages(resolveClusterLocation(options).dataDir, options.all);
      process.exit();
    });
}

function controller(): Command {
  const platform = new Option(
    '--platform <platform>',
    "platform of the cluster's nodes (default: Linux with this machine's architecture)",
  ).choices(['linux/amd64', 'linux/arm64']);
  return new Command('controller')
    .description('build the image that `ordinal install` needs, and write it to an archive')
    .option('-o, --output <file>', 'the archive to write', nonEmpty, 'ordinal-image.tar')
    .option('--tag <name>', 'name of the image', nonEmpty, `ordinal:${VERSION}`)
    .addOption(platform)
    .addOption(baseImageOption())
    .addOption(
      engineOption('container engine that fetches the base image (default: any that runs)'),
    )
    .action(async (options: ControllerImageOptions) => {
      const { writeControllerImage } = await import('../../cluster/host/image/controller-image.ts');
      const { bytes, platform: built } = await writeControllerImage(PACKAGE_ROOT, options);
      const line = `${options.output}: ${options.tag}, ${built}, ${formatBytes(bytes)}\n`;
      process.stdout.write(line, () => process.exit());
    });
}
