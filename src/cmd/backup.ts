// `ordinal backup`: prints what was stored.
import { formatBytes } from '../core/api/meta/byte-size.ts';
import { backup, type BackupOptions } from '../tools/backup/create/backup.ts';
import type { BackupHooks } from '../tools/backup/create/plan-hooks.ts';
import type { RetentionPolicy } from '../tools/backup/retention/retention.ts';
import type { ClusterOptions } from '../core/client/open-cluster.ts';
import { openCluster } from '../cluster/host/connection/open-cluster.ts';
import { printFirstLine } from './first-line.ts';
import { progressLine } from './progress-line.ts';
import { untilInterrupted, warn } from './until-interrupted.ts';

export interface BackupCommandOptions
  extends
    ClusterOptions,
    RetentionPolicy,
    BackupHooks,
    Pick<BackupOptions, 'image' | 'withoutSnapshots'> {
  readonly timeout?: number;
  readonly recipient?: readonly string[];
  readonly recipientsFile?: readonly string[];
}

/** The backup was stored, but it lacks something that could not be read. */
const PARTIAL_EXIT_CODE = 3;

/** Returns the exit code. */
export async function backupTo(
  to: string,
  set: string | undefined,
  options: BackupCommandOptions,
): Promise<number> {
  printFirstLine(`backing up ${set ?? 'the cluster'}`);
  const work = {
    signal: untilInterrupted(),
    warn,
    onProgress: progressLine(),
    environment: process.env,
  };
  const wanted = { ...options, to, set, timeoutMs: options.timeout };
  const keys = { recipients: options.recipient, recipientsFiles: options.recipientsFile };
  const done = await backup(openCluster(options), { ...wanted, ...keys, ...work });
  const amount = `${formatBytes(done.bytes)} of data (${formatBytes(done.newBytes)} new)`;
  const seconds = done.seconds.toFixed(1);
  process.stdout.write(`${done.name}: ${done.objects} objects and ${amount} in ${seconds} s\n`);
  if (done.leftOut.length === 0) return 0;
  warn(`the backup is partial; it lacks: ${done.leftOut.map(({ what }) => what).join(', ')}`);
  return PARTIAL_EXIT_CODE;
}
