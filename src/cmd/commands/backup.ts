// `ordinal backup`: its words on the command line. What it does is in ../backup.ts.
import { Command, InvalidArgumentError, Option } from 'commander';
import type { BackupCommandOptions } from '../backup.ts';
import { addClusterOptions, addHelperOptions } from '../options.ts';

export function backupCommand(): Command {
  const command = new Command('backup')
    .description('back up a set or the whole cluster, with the data of its PVCs')
    .argument('<target>', 'a file, a folder, or s3://bucket/prefix')
    .argument(
      '[set]',
      'sts/web or cassandra/shop, with all that belongs to it (default: everything)',
    );
  return addHelperOptions(addClusterOptions(command))
    .option(
      '--without-snapshots',
      'stop one member at a time to copy its volumes, for clusters without volume snapshots',
    )
    .addOption(
      new Option('--keep <n>', 'then remove all but the last n backups of the same').argParser(
        count,
      ),
    )
    .action(async (target: string, set: string | undefined, options: BackupCommandOptions) => {
      const { backupTo } = await import('../backup.ts');
      await backupTo(target, set, options);
      process.exit();
    });
}

function count(text: string): number {
  if (/^[1-9]\d{0,5}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('must be a number from 1 on');
}
