// Declares the arguments and options of `ordinal image …`.
import { Command, InvalidArgumentError, Option } from 'commander';
import type { ControllerImageOptions } from '../../cluster/host/image/controller-image.ts';
import {
  resolveClusterLocation,
  type ClusterLocationOptions,
} from '../../cluster/host/lifecycle/cluster-location.ts';
import { formatBytes } from '../../core/api/meta/byte-size.ts';
import { terminalLine } from '../../core/base/terminal-text.ts';
import { VERSION } from '../../core/base/version.ts';
import { PACKAGE_ROOT } from '../../core/shell/printed-commands.ts';
import {
  baseImageOption,
  dataDirOption,
  engineOption,
  nameOption,
  nonEmpty,
  outputOption,
} from '../options.ts';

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

const PLATFORMS = ['linux/amd64', 'linux/arm64'];

/** In a fixed order, so that the same platforms give the same index. */
function platformList(text: string): string[] {
  const given = text.split(',').map((part) => part.trim());
  if (given.some((platform) => !PLATFORMS.includes(platform)))
    throw new InvalidArgumentError(`Allowed choices are ${PLATFORMS.join(', ')}.`);
  return PLATFORMS.filter((platform) => given.includes(platform));
}

type ControllerOptions = Omit<ControllerImageOptions, 'dataDir' | 'report'>;

function controller(): Command {
  return new Command('controller')
    .description(
      'build the image that `ordinal install` needs, and push it or write it to an archive',
    )
    .option('--tag <name>', 'name of the image', nonEmpty, `ordinal:${VERSION}`)
    .option('--push', 'push the image to the registry in --tag')
    .option(
      '-o, --output <file>',
      'the archive to write (default without --push: ordinal-image.tar)',
      nonEmpty,
    )
    .option(
      '--platform <platforms>',
      "linux/amd64, linux/arm64, or both with a comma (default: this machine's architecture)",
      platformList,
    )
    .addOption(baseImageOption())
    .addOption(engineOption('let this container engine fetch the base image'))
    .action(async (options: ControllerOptions) => {
      const { buildControllerImage } = await import('../../cluster/host/image/controller-image.ts');
      const { tag, push, output = push ? undefined : 'ordinal-image.tar' } = options;
      const { bytes, platforms, digest } = await buildControllerImage(PACKAGE_ROOT, {
        ...options,
        output,
        dataDir: resolveClusterLocation({}).dataDir,
        report: (line) => process.stderr.write(`${terminalLine(line)}\n`),
      });
      const lines = [
        bytes === undefined
          ? ''
          : `${output}: ${tag}, ${platforms.join()}, ${formatBytes(bytes)}\n`,
        push ? `pushed ${tag}@${digest} for ${platforms.join(', ')}\n` : '',
      ];
      process.stdout.write(lines.join(''), () => process.exit());
    });
}
