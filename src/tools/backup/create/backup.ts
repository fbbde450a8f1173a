// The steps of a backup: it selects the objects of an application or a cluster, copies the data of
// their PVCs, and stores both with a description.
import { monotonicMs, systemClock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { withoutRepeats } from '../../../core/base/pure/warning.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { withOutageRetries } from '../../../core/client/outage-retries.ts';
import {
  operationContextOf,
  type OperationContext,
} from '../../../core/volume-copy/operation-context.ts';
import { retryIfHelperLost } from '../../../core/volume-copy/start-again.ts';
import { readBackupSubject, setKeyOf } from '../objects/set-name.ts';
import { explainFullTarget } from '../storage/full-target.ts';
import { openLocation } from '../storage/open-location.ts';
import type { BackupOptions, BackupResult } from './backup-options.ts';
import { type Attempt, collectContent } from './collect-content.ts';
import { selectObjects } from './objects/select-objects.ts';
import { withFullSnapshotsIfNeeded } from './snapshots/omitted-files.ts';
import type { Outages } from './stopped/member-down.ts';
import type { BackupOutput } from './writing/part-writer.ts';
import { writeBackup } from './writing/write-backup.ts';

/**
 * Throws OrdinalError, and then leaves nothing behind. Neither a partial backup nor a member that
 * stays down makes it throw.
 */
export async function backup(given: OpenCluster, options: BackupOptions): Promise<BackupResult> {
  if (options.set !== undefined && options.excludeNamespace?.length) {
    const message = `--exclude-namespace is for the whole cluster, and cannot be used with ${options.set}`;
    throw new OrdinalError('ORD_BACKUP_WHAT', message, { action: 'remove one of the two' });
  }
  const work = withoutRepeatedWarnings(operationContextOf(options));
  const cluster = withOutageRetries(given, operationContextOf(options));
  const outages: Outages = new Map();
  const result = await retryIfHelperLost(work, (attempt) =>
    backUpOnce(cluster, { ...options, outages }, attempt),
  );
  const down = [...outages.values()].map(({ title }) => title);
  return down.length > 0 ? { ...result, down } : result;
}

async function backUpOnce(cluster: OpenCluster, options: Attempt, work: OperationContext) {
  const { to: target, set: words } = options;
  const set = words === undefined ? undefined : await readBackupSubject(words, cluster);
  const place = await openTarget(options);
  const selected = await selectObjects(cluster, { set, options }, work);
  const startMs = monotonicMs(systemClock);
  let collected: Pick<BackupResult, 'leftOut' | 'claims'> = { leftOut: [], claims: [] };
  const written = await withFullSnapshotsIfNeeded(({ mayOmit }) => {
    const collect = async (output: BackupOutput) => {
      const wanted = { set, selected, output, mayOmit, options };
      const { claims, ...content } = await collectContent(cluster, wanted, work);
      collected = { leftOut: content.leftOut, claims };
      return content;
    };
    const wanted = { ...options, cluster, source: target, set: set && setKeyOf(set), collect };
    return writeBackup(
      place,
      { ...wanted, objects: selected.objects, client: cluster.client },
      work,
    );
  }).catch((error: unknown) => {
    throw explainFullTarget(error, target);
  });
  const seconds = (monotonicMs(systemClock) - startMs) / 1000;
  return { ...written, objects: selected.objects.length, seconds, ...collected };
}

/** How long a request to a bucket may take after Ctrl-C. It is enough for those of the cleanup. */
const INTERRUPTED_REQUEST_MS = 5000;

async function openTarget(options: BackupOptions) {
  const { to, environment = {} } = options;
  const work = { ...operationContextOf(options), graceMs: INTERRUPTED_REQUEST_MS };
  const { place, backup: named } = await openLocation(to, environment, work);
  if (named === undefined) return place;
  const action = 'name the folder or bucket that contains it; a new backup gets a name of its own';
  throw new OrdinalError('ORD_BACKUP_NAME', `${to} is the name of a backup`, { action });
}

/** Wraps `work` so that each warning is printed only once, even if the backup restarts. */
function withoutRepeatedWarnings(work: OperationContext): OperationContext {
  return { ...work, warn: withoutRepeats(work.warn) };
}
