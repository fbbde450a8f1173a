// `ordinal backup`: says what was kept.
import { backup, type BackupOptions } from '../backup/backup.ts';
import type { ClusterOptions } from '../client/open-cluster.ts';
import { openCluster } from '../host/cluster/open-cluster.ts';
import { progressLine } from './progress-line.ts';
import { formatBytes } from './text-table.ts';
import { untilInterrupted, warn } from './until-interrupted.ts';

export interface BackupCommandOptions
  extends ClusterOptions, Pick<BackupOptions, 'keep' | 'image' | 'withoutSnapshots'> {
  readonly timeout?: number;
}

export async function backupTo(
  to: string,
  set: string | undefined,
  options: BackupCommandOptions,
): Promise<void> {
  const work = {
    signal: untilInterrupted(),
    warn,
    onProgress: progressLine(),
    environment: process.env,
  };
  const { keep, image, withoutSnapshots, timeout: timeoutMs } = options;
  const wanted = { to, set, keep, image, withoutSnapshots, timeoutMs };
  const done = await backup(openCluster(options), { ...wanted, ...work });
  const amount = `${formatBytes(done.bytes)} of data (${formatBytes(done.newBytes)} new)`;
  const seconds = done.seconds.toFixed(1);
  process.stdout.write(`${done.name}: ${done.objects} objects and ${amount} in ${seconds} s\n`);
}
