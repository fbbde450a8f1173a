// Declares the arguments and options of `ordinal save`, and prints its result.
import { Command } from 'commander';
import {
  resolveClusterLocation,
  type ClusterLocationOptions,
} from '../../cluster/host/lifecycle/cluster-location.ts';
import { formatBytes } from '../../core/api/meta/byte-size.ts';
import { countWithNoun } from '../../core/base/pure/text.ts';
import { terminalLine } from '../../core/base/terminal-text.ts';
import { printStartMessage } from '../first-line.ts';
import { dataDirOption, nameOption, nonEmpty } from '../options.ts';
import { untilInterrupted, warn } from '../until-interrupted.ts';

export function saveCommand(): Command {
  return new Command('save')
    .description('save a cluster with its volumes as a checkpoint, for `up --from` and `reset`')
    .argument(
      '<file>',
      'the checkpoint to write; it contains the keys and Secrets of the cluster',
      nonEmpty,
    )
    .addOption(nameOption())
    .addOption(dataDirOption())
    .option('--images', 'include the images of the pods', false)
    .action(async (file: string, options: ClusterLocationOptions & { images: boolean }) => {
      const { saveCheckpoint } = await import('../../cluster/checkpoint/save.ts');
      const { dataDir } = resolveClusterLocation(options);
      printStartMessage(`saving the cluster to ${file}`);
      const how = { dataDir, withImages: options.images, signal: untilInterrupted(), warn };
      const { bytes, volumes, imageNames, includedImages } = await saveCheckpoint(file, how);
      const images = options.images ? ` and ${countWithNoun(includedImages, 'image')}` : '';
      const lines = [
        `saved the cluster with ${countWithNoun(volumes, 'volume')}${images} to ${file} (${formatBytes(bytes)})`,
      ];
      if (!options.images && imageNames.length > 0) {
        lines.push(
          terminalLine(
            `its pods need these images, which --images would include: ${imageNames.join(', ')}`,
          ),
        );
      }
      process.stdout.write(`${lines.join('\n')}\n`, () => process.exit());
    });
}
