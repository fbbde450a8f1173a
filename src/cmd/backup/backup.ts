// `ordinal backup`: prints what was stored.
import { openCluster } from '../../cluster/host/connection/open-cluster.ts';
import { formatBytes } from '../../core/api/meta/byte-size.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { quotedCommand } from '../../core/base/pure/command.ts';
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import { findCustomKind } from '../../core/client/served-kinds.ts';
import type { BackupOptions, BackupResult } from '../../tools/backup/create/backup-options.ts';
import { backup } from '../../tools/backup/create/backup.ts';
import type { BackupHooks } from '../../tools/backup/create/hooks/plan-hooks.ts';
import { recordStoredClaimsOnCronJob } from '../../tools/backup/create/record-on-schedule.ts';
import type { RetentionPolicy } from '../../tools/backup/retention/retention.ts';
import {
  refuseRemoteTarget,
  refuseObjectAsTarget,
} from '../../tools/backup/storage/mistaken-target.ts';
import { announceChange } from '../chosen-cluster.ts';
import { printJson, type OutputOption } from '../print-untrusted.ts';
import { progressLine } from '../progress-line.ts';
import { untilInterrupted, warn } from '../until-interrupted.ts';

export interface BackupCommandOptions
  extends
    ClusterOptions,
    RetentionPolicy,
    BackupHooks,
    OutputOption,
    Pick<BackupOptions, 'image' | 'withoutSnapshots'> {
  readonly allNamespaces?: boolean;
  readonly cronjob?: string;
  readonly timeout?: number;
  readonly recipient?: readonly string[];
  readonly recipientsFile?: readonly string[];
}

/** The backup was stored, but it lacks something that could not be read. */
const PARTIAL_EXIT_CODE = 3;
/**
 * The backup size from which restic is recommended. The default retention keeps about 14 backups,
 * so a bucket of full copies then holds 70 GB.
 */
const PLAIN_BYTES_MAX = 5e9;

/** Returns the exit code. */
export async function backupTo(
  to: string,
  set: string | undefined,
  options: BackupCommandOptions,
): Promise<number> {
  refuseRemoteTarget(to, warn);
  const isCustomKind = async (type: string) =>
    !!(await findCustomKind(openCluster(options).client, type));
  await refuseObjectAsTarget({ target: to, set }, isCustomKind);
  checkScope(to, set, options);
  const cluster = openCluster(options);
  announceChange(`backing up ${set ?? 'the cluster'}`, cluster);
  const work = {
    signal: untilInterrupted(),
    warn,
    onProgress: progressLine(),
    environment: process.env,
  };
  const wanted = { ...options, to, set, timeoutMs: options.timeout };
  const keys = { recipients: options.recipient, recipientsFiles: options.recipientsFile };
  const done = await backup(cluster, { ...wanted, ...keys, ...work });
  const amount = `${formatBytes(done.bytes)} of data (${formatBytes(done.newBytes)} new)`;
  const seconds = done.seconds.toFixed(1);
  if (options.output === 'json') printJson(done);
  else
    process.stdout.write(`${done.name}: ${done.objects} objects and ${amount} in ${seconds} s\n`);
  if (to.startsWith('s3:')) noteFullCopy(done);
  if (options.cronjob) await recordStoredClaimsOnCronJob(cluster, options.cronjob, done);
  const { leftOut, down = [] } = done;
  if (leftOut.length > 0)
    warn(`the backup is partial; it lacks: ${leftOut.map(({ what }) => what).join(', ')}`);
  if (down.length > 0) warn(`the backup is stored, but it has left down: ${down.join(', ')}`);
  return leftOut.length > 0 || down.length > 0 ? PARTIAL_EXIT_CODE : 0;
}

function noteFullCopy({ bytes, newBytes }: BackupResult): void {
  if (newBytes === bytes && bytes < PLAIN_BYTES_MAX) return;
  const advice =
    bytes < PLAIN_BYTES_MAX ? '' : '; a restic: target stores unchanged data only once';
  warn(
    `the bucket stores all ${formatBytes(bytes)} of each such backup, not only what is new${advice}`,
  );
}

function checkScope(
  to: string,
  set: string | undefined,
  { namespace, allNamespaces }: BackupCommandOptions,
) {
  if (set !== undefined && allNamespaces) {
    const message = `--all-namespaces backs up the whole cluster, and cannot be used with ${set}`;
    throw new OrdinalError('ORD_BACKUP_WHAT', message, { action: 'remove one of the two' });
  }
  // Either meaning would surprise somebody: a leak of Secrets, or a schedule that shrinks.
  if (set === undefined && namespace !== undefined && !allNamespaces) {
    const message = `-n ${namespace} does not select what is backed up`;
    const command = (...words: string[]) => quotedCommand('ordinal', 'backup', to, ...words);
    const action = `for that namespace, run ${command(`namespace/${namespace}`)}; for the whole cluster with all its Secrets, run ${command('--all-namespaces')}`;
    throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
  }
}
