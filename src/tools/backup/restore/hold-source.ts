// Records a restore with its backup for as long as it is unfinished, so that retention spares that
// backup. A restore needs only to read its source, so a failure to record does not stop it.
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { systemClock } from '../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { unlessAborted } from '../../../core/client/abort.ts';
import type { Client } from '../../../core/client/client.ts';
import {
  operationContextOf,
  type OperationContext,
} from '../../../core/volume-copy/operation-context.ts';
import { backupScopeOf, ignoreDamaged, type ClusterIdentity } from '../format/backup-format.ts';
import type { BackupLocation } from '../format/backup-location.ts';
import { readClusterIdentity } from '../format/cluster-id.ts';
import { compareClusters } from '../format/plan/cluster-identity.ts';
import { readRestoreHolds, writeRestoreHolds, type RestoreHold } from '../format/restore-holds.ts';
import { isRestic } from '../plan/restic-names.ts';
import type { UnfinishedRestore } from '../plan/unfinished-restore.ts';
import { areRelatedScopes } from '../retention/read-history.ts';
import { isUnderWay } from '../retention/restore-progress.ts';
import { namespaceOfHold, RestoreTargets } from '../retention/restore-targets.ts';
import { openLocation } from '../storage/open-location.ts';
import type { PreparedRestore } from './prepare/prepare-restore.ts';
import type { RestoreOptions } from './request/restore-options.ts';

type Source = Pick<RestoreOptions, 'from' | 'environment'>;
type Target = Pick<RestoreHold, 'cluster' | 'claims'>;

/** Neither a locked repository nor an outage may hold a restore up for longer. */
const WAIT_MS_MAX = 10_000;
const RECORDING_MS_MAX = 60_000;

/** Opens the location anew, because this also runs after Ctrl-C, and others may have written. */
async function inLocation(source: Source, change: (place: BackupLocation) => Promise<void>) {
  const signal = AbortSignal.timeout(RECORDING_MS_MAX);
  const work = operationContextOf({ signal, timeoutMs: WAIT_MS_MAX });
  await change((await openLocation(source.from, source.environment ?? {}, work)).place);
}

const isHere = (hold: RestoreHold, here: ClusterIdentity) =>
  compareClusters(hold.cluster, here) !== 'other';

function overlaps(hold: RestoreHold, { cluster, claims }: Target): boolean {
  const wanted = new Set(claims);
  return isHere(hold, cluster) && hold.claims.some((claim) => wanted.has(claim));
}

/** Runs `restore`, and holds its backups until it has ended. */
export async function holdingSource<T>(
  client: Client,
  { prepared, work }: { readonly prepared: PreparedRestore; readonly work: OperationContext },
  restore: () => Promise<T>,
): Promise<T> {
  const { decision, options, parts } = prepared;
  const backups = parts.map(({ name }) => name);
  const own: RestoreHold = {
    cluster: decision.to.cluster,
    claims: [...decision.originals.keys()],
    since: new Date(systemClock.now()).toISOString(),
    isCreating: decision.extent.of === 'missing',
  };
  if (own.claims.length === 0) return await restore();
  const refusal = await unlessAborted(
    inLocation(options, (place) => addHold(place, backups, own)).catch(errorMessage),
    work.signal,
  );
  const end = async (failure?: { readonly error: unknown }) => {
    if (refusal !== undefined) return;
    await inLocation(options, async (place) => {
      // A restore also ends the earlier ones into these PVCs, whichever backup they had.
      const isRelated = (name: string) =>
        backups.some((backup) => areRelatedScopes(backupScopeOf(backup), backupScopeOf(name)));
      const names = failure ? backups : (await place.list()).filter(isRelated);
      await settleHolds(place, names, { client, target: own, own, failure });
    }).catch((cause: unknown) => warnOfLeftHold(backups.join(', '), cause, work));
  };
  const result = await restore().catch(async (error: unknown) => {
    if (refusal !== undefined && !isRefusal(error))
      work.warn(
        `this restore could not be recorded with the backup (${refusal})`,
        `until it has ended, run no \`ordinal backup prune\` on that location`,
      );
    await end({ error });
    throw error;
  });
  await end();
  return result;
}

/** The PVCs exist, so the restore has not begun. */
const isRefusal = (error: unknown) =>
  error instanceof OrdinalError && error.code === 'ORD_RESTORE_EXISTS';

async function addHold(place: BackupLocation, backups: readonly string[], own: RestoreHold) {
  const isRepeated = (hold: RestoreHold) =>
    isHere(hold, own.cluster) &&
    hold.isCreating === own.isCreating &&
    jsonEqual(hold.claims, own.claims);
  for (const backup of backups) {
    const others = (await readRestoreHolds(place, backup).catch(ignoreDamaged)) ?? [];
    await writeRestoreHolds(place, backup, [...others.filter((hold) => !isRepeated(hold)), own]);
  }
}

interface Ending {
  readonly client: Client;
  readonly target: Target;
  /** The hold of this command. */
  readonly own?: RestoreHold;
  readonly failure?: { readonly error: unknown } | undefined;
}

/** Removes the holds for the PVCs of the target, unless their restores are still unfinished. */
async function settleHolds(place: BackupLocation, backups: readonly string[], ending: Ending) {
  const { client, target, own, failure } = ending;
  const targets = new RestoreTargets(client);
  const settle = async (backup: string, hold: RestoreHold): Promise<RestoreHold[]> => {
    const isOwn = hold.since === own?.since && jsonEqual(hold.claims, own.claims);
    if (failure ? !isOwn : !overlaps(hold, target)) return [hold];
    const stays = isOwn ? { ...hold, isInterrupted: true } : hold;
    if (failure && hold.isCreating && !isRefusal(failure.error)) return [stays];
    // After a success, the PVCs that are still missing were left out on purpose.
    const judged = isOwn && !failure ? { ...hold, isCreating: false } : hold;
    const reading = targets.view(namespaceOfHold(hold));
    const view = await unlessAborted(reading, AbortSignal.timeout(WAIT_MS_MAX)).catch(() => {});
    const isUnfinished = view ? isUnderWay(backup, judged, view) : !isOwn || !!failure;
    return isUnfinished ? [stays] : [];
  };
  const all = await Promise.all(
    backups.map((backup) => readRestoreHolds(place, backup).catch(() => [])),
  );
  for (const [at, backup] of backups.entries()) {
    const left = (await Promise.all(all[at]!.map((hold) => settle(backup, hold)))).flat();
    if (!jsonEqual(left, all[at])) await writeRestoreHolds(place, backup, left);
  }
}

/** `typed` is the source on the command line, if there is one. */
export async function releaseAbortedSource(
  client: Client,
  { restore, typed }: { readonly restore: UnfinishedRestore; readonly typed: Partial<Source> },
  work: OperationContext,
): Promise<void> {
  const { backup, namespace, claimNames, record } = restore;
  const from = typed.from ?? record?.source;
  // A tenant can write the record, and restic would take the credentials to any address in it.
  if (from === undefined || (typed.from === undefined && isRestic(from)))
    return warnOfLeftHold(backup, 'this command does not name its location', work);
  const claims = claimNames.map((name) => `${namespace}/${name}`);
  const target = { cluster: await readClusterIdentity(client, namespace), claims };
  await inLocation({ ...typed, from }, async (place) => {
    if (!(await place.list()).includes(backup)) throw new Error(`it is not in ${from}`);
    await settleHolds(place, [backup], { client, target });
  }).catch((cause: unknown) => warnOfLeftHold(backup, cause, work));
}

function warnOfLeftHold(backup: string, cause: unknown, { warn }: OperationContext): void {
  warn(
    `retention may still keep ${backup} for this restore: ${errorMessage(cause)}`,
    `once the restore has ended, you can run \`ordinal backup release SOURCE/${backup}\``,
  );
}
