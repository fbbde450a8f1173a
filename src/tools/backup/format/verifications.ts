// The results of `backup verify`, which are stored with the backup that they are about. An
// inconclusive one is never stored: earlier releases take an entry without `failure` for a pass.
import { isJsonObject } from '../../../core/api/meta/object.ts';
import { systemClock } from '../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import type { OperationContext } from '../../../core/volume-copy/operation-context.ts';
import { ignoreDamaged, isArchived, VERIFICATION_FILE } from './backup-format.ts';
import type { BackupLocation } from './backup-location.ts';
import { COMMAND_FAILED } from './plan/failed-command.ts';

export interface Verification {
  /** `shop.web`: the set that was started. A backup may contain several. */
  readonly scope: string;
  readonly time: string;
  /** Absent if it passed. */
  readonly failure?: string;
  /** The scope whose verification found this failure, if it differs from `scope`. */
  readonly foundBy?: string;
}

/**
 * A failure that is ignored when results are read. Earlier releases stored it after any timeout, so
 * it is no evidence about the data.
 */
const MERE_TIMEOUT = 'the members did not become ready';

/** The failure of a backup whose files are not what was written. */
export const DAMAGE_FAILURE = 'it is damaged';

/** A damaged record counts for no passed verification, but its readable failures still count. */
export async function readVerifications(
  place: BackupLocation,
  backup: string,
  onDamage?: () => void,
): Promise<Verification[]> {
  const entries = await readEntries(place, backup, onDamage);
  return entries.filter(({ failure }) => failure !== MERE_TIMEOUT);
}

export const damagedVerificationsWarning = (backup: string) =>
  `warning: ${VERIFICATION_FILE} of the backup ${backup} is damaged, so a failed verification may be lost; the backup counts as unverified until you verify it again`;

async function readEntries(place: BackupLocation, backup: string, onDamage?: () => void) {
  const text = await place.read(backup, VERIFICATION_FILE).then(
    (content) => content?.toString() ?? '[]',
    (error: unknown) => ignoreDamaged(error) ?? (isArchived(error) ? '[]' : ''),
  );
  const all = parseList(text);
  const entries = (all ?? []).filter(isVerification);
  if (entries.length === all?.length) return entries;
  onDamage?.();
  return entries.filter(({ failure }) => failure !== undefined);
}

function parseList(text: string): unknown[] | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return Array.isArray(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

const isVerification = (value: unknown): value is Verification =>
  isJsonObject(value) &&
  [value['scope'], value['time'], value['failure'] ?? ''].every(
    (field) => typeof field === 'string',
  );

/** Identifies what was verified: a scope within one backup. */
interface Subject {
  readonly place: BackupLocation;
  readonly backup: string;
  readonly scope: string;
  /** The scopes that contain the data that has failed, such as a set in a namespace. */
  readonly affected?: readonly string[] | undefined;
}

/**
 * Stores a failed verification with the backup, and returns the error to report. That is `error`,
 * with a note added if the failure could not be stored.
 */
export async function storeFailure(
  subject: Subject,
  reason: string,
  error: OrdinalError,
): Promise<OrdinalError> {
  const refusal = await store(subject, reason);
  if (refusal === undefined || (await isMarkedFailed(subject))) return error;
  const message = `${error.message}. This failure could not be stored with the backup (${refusal}), so \`backup list\` still counts it as good, and a restore may pick it`;
  const action = `delete the backup ${subject.backup}, or verify it again with write access to its location; until then, add the name of an earlier backup to the source of every restore`;
  return new OrdinalError(error.code, message, { action, cause: error });
}

/**
 * Like `storeFailure`, and keeps later backups from relying on the damaged data. `namespace` is
 * that of the damaged volume, and undefined for the files that describe the backup.
 */
export async function storeDamage(
  subject: Subject & { readonly namespace: string | undefined },
  error: OrdinalError,
  { warn }: OperationContext,
): Promise<OrdinalError> {
  const reported = await storeFailure(subject, DAMAGE_FAILURE, error);
  await subject.place.engine?.markDamaged(subject.namespace).catch((cause: unknown) => {
    warn(
      `new backups may reuse the damaged data: ${errorMessage(cause)}`,
      'verify the backup again with write access to its location',
    );
  });
  return reported;
}

export async function storeSuccess(subject: Subject, { warn }: OperationContext): Promise<void> {
  const refusal = await store(subject);
  if (refusal === undefined) return;
  const consequence = (await isMarkedFailed(subject))
    ? 'it still counts as failed, and a restore takes it only by its name or with --allow-failed'
    : '`backup list` does not show this result';
  warn(
    `the backup has passed, but that could not be stored with it (${refusal}), so ${consequence}`,
  );
}

/**
 * Returns the stored failure of a `--run` command that a passing verification of this scope would
 * erase, and the scopes that it affects.
 */
export async function commandFailureOf({ place, backup, scope }: Subject) {
  const found = (await readEntries(place, backup)).filter(
    (verification) =>
      [verification.scope, verification.foundBy].includes(scope) &&
      verification.failure?.startsWith(COMMAND_FAILED),
  );
  return (
    found[0] && {
      reason: found[0].failure!,
      affected: found.map((verification) => verification.scope),
    }
  );
}

/** Replaces the earlier result for the same set. Returns the cause if that fails. */
async function store({ place, backup, scope, affected }: Subject, failure?: string) {
  const time = new Date(systemClock.now()).toISOString();
  try {
    const all = (await readEntries(place, backup)).filter(
      (verification) => verification.scope !== scope && verification.foundBy !== scope,
    );
    for (const other of new Set(affected)) {
      if (failure && other !== scope) all.push({ scope: other, time, failure, foundBy: scope });
    }
    all.push({ scope, time, ...(failure && { failure }) });
    await place.amend(backup, VERIFICATION_FILE, Buffer.from(`${JSON.stringify(all, null, 2)}\n`));
    return undefined;
  } catch (error) {
    return errorMessage(error);
  }
}

async function isMarkedFailed({ place, backup, scope }: Subject): Promise<boolean> {
  const all = await readVerifications(place, backup).catch(() => []);
  return all.some(
    (verification) => verification.scope === scope && verification.failure !== undefined,
  );
}
