// Sorts the errors of `restic restore`, which exits with 1 for all of them. Pure.
import type { ExecOutcome } from '../../../../core/client/exec-stream.ts';
import { CHOWN_REFUSALS } from '../../../../core/volume-copy/plan/tar-messages.ts';
import { messageOf } from './outcome.ts';
import { UNSAFE_FILES_LEFT } from './unsafe-files.ts';

const OF_OWNER = `"message":"[Ll]chown.*: ${CHOWN_REFUSALS}"`;
/**
 * Matches the errors that old files in the volume can cause. restic deletes surplus files last, and
 * cannot overwrite a file of another user or another type.
 */
const OF_OLD_FILES =
  '"message_type":"error".*: (no space left on device|disk quota exceeded|permission denied|operation not permitted|directory not empty|file exists|is a directory|not a directory)"';
/**
 * Matches a follow-up error: restic cannot set the attributes of a file that it has failed to
 * create.
 */
const OF_MISSING_FILE = '"message_type":"error".*: no such file or directory"';

/** Matches the operations that the storage would refuse even in an empty volume. */
const OF_STORAGE = '"message":"([Mm]knod|[Mm]kfifo|xattr|symlink|link).*not (permitted|supported)"';

export const EXPECTED_ERRORS = [OF_OWNER, OF_STORAGE, OF_OLD_FILES, OF_MISSING_FILE];

export type RestoreOutcome =
  | { readonly is: 'written'; readonly unowned: readonly string[] }
  | { readonly is: 'blocked-by-old-files' | 'failed' };

export function restoreOutcomeOf({ exitCode, stderr }: ExecOutcome): RestoreOutcome {
  if (exitCode === 0) return { is: 'written', unowned: [] };
  if (exitCode === UNSAFE_FILES_LEFT) return { is: 'blocked-by-old-files' };
  const lines = stderr.toString().split('\n').filter(Boolean);
  // restic prints its count only if it has gone through all files.
  const hasFinished = /There were \d+ errors/.test(lines.at(-1) ?? '');
  const errors = lines.filter((line) => messageOf(line)?.['message_type'] === 'error');
  if (exitCode !== 1 || !hasFinished || errors.length === 0) return { is: 'failed' };
  const others = errors.filter((line) => !line.match(OF_OWNER));
  if (others.length === 0) {
    return {
      is: 'written',
      unowned: errors.map((line) => `.${String(messageOf(line)?.['item'])}`),
    };
  }
  const causes = others.filter((line) => !line.match(OF_MISSING_FILE));
  const isUnderstood =
    causes.length > 0 &&
    causes.every((line) => line.match(OF_OLD_FILES) && !line.match(OF_STORAGE));
  return { is: isUnderstood ? 'blocked-by-old-files' : 'failed' };
}
