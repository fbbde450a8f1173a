// Finds the running server of a data directory for `up` and `down`, or else acquires the directory.
// Waits for a server that is starting or stopping.
import { sleep, systemClock } from '../../../core/base/clock.ts';
import { OrdinalError, systemErrorCode, errorMessage } from '../../../core/base/errors.ts';
import { crypto } from '../../../core/base/late-builtins.ts';
import { readTextOrEmpty } from '../../../core/base/read-or-empty.ts';
import { quotedOrdinal } from '../../../core/shell/printed-commands.ts';
import { printMessage } from '../../../core/shell/terminal-message.ts';
import type { DataDirectory } from '../directory/data-directory.ts';
import { acquireDirectory, type HeldDirectory } from '../directory/directory-owner.ts';
import { readServerRecord, type ServerRecord } from '../directory/server-record.ts';
import { signalProcess } from '../process/known-process.ts';
import { adaptMovedDirectory } from './adapt-moved-directory.ts';
import { clusterLocationArguments } from './cluster-location.ts';

export type ServerOrDirectory =
  | { readonly running: ServerRecord }
  | { readonly held: HeldDirectory };

const POLL_MS = 50;
/** The number of polls for a starting or stopping server: two minutes. */
const POLLS_MAX = 2400;
/** The number of polls before a waiting message is printed. */
const QUIET_POLLS = 40;

/**
 * Acquires the directory for this process, unless an Ordinal server runs in it. With `takeOver`,
 * that server loses the directory. Throws OrdinalError `ORD_DATA_DIR_IN_USE` or `ORD_DATA_DIR`.
 */
export async function takeDirectory(
  directory: DataDirectory,
  { takeOver = false }: { takeOver?: boolean } = {},
): Promise<ServerOrDirectory> {
  const say = (text: string) => printMessage(`ordinal: ${text}`);
  // Reading a UUID from the kernel is faster than loading node:crypto.
  const id = readTextOrEmpty('/proc/sys/kernel/random/uuid').trim() || crypto().randomUUID();
  const options = { clock: systemClock, id, takeOver, onWait: say };
  for (let look = 0; look < POLLS_MAX; look++) {
    const found = readServerRecord(directory);
    const isStopping = found?.record.stopping !== undefined;
    if (found?.alive && !isStopping && !takeOver) return { running: found.record };
    if (found?.alive && takeOver) signalProcess(found.record.process, 'SIGKILL');
    const held = found?.alive ? undefined : await acquire(directory, options);
    if (held) {
      adaptMovedDirectory(directory);
      return { held };
    }
    if (look === QUIET_POLLS) {
      say(
        `waiting for another command that ${isStopping ? 'is stopping' : 'is starting or stopping'} the ` +
          `cluster in ${directory.root}`,
      );
    }
    await sleep(systemClock, POLL_MS);
  }
  const force = quotedOrdinal('up', '--take-over', ...clusterLocationArguments(directory.root));
  throw new OrdinalError('ORD_DATA_DIR_IN_USE', `${directory.root} is in use by another command`, {
    action: `wait for it to finish, or stop it: ${force}`,
  });
}

async function acquire(
  directory: DataDirectory,
  options: Parameters<typeof acquireDirectory>[1],
): Promise<HeldDirectory | undefined> {
  try {
    return await acquireDirectory(directory, options);
  } catch (cause) {
    if (cause instanceof OrdinalError || systemErrorCode(cause) === undefined) throw cause;
    const message = `cannot use the data directory ${directory.root}: ${errorMessage(cause)}`;
    const action =
      'check that it is writable and that its disk has free space, or choose another --data-dir';
    throw new OrdinalError('ORD_DATA_DIR', message, { action, cause });
  }
}
