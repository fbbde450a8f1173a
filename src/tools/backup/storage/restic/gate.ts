// Lets `restic backup` open and lock its repository, which takes a second, before the member is
// stopped. restic then blocks on reading an exclude file from a pipe, until the gate file is
// created.
import { nameSuffix, systemRandom } from '../../../../core/base/random.ts';
import { outputOf, type Shell } from '../../../../core/volume-copy/helper-job.ts';

/**
 * An invalid exclude pattern, which cancels the backup: restic removes its lock and exits without
 * reading the volume.
 */
const INVALID_PATTERN = '[';

/** Makes a shell wait for restic, which removes its lock when both get SIGTERM. */
export const OUTLIVE_TERM = 'trap : TERM';

/**
 * Runs `command` so that it waits until the file `gate` exists. The script fails if the pipe was
 * closed before then, because restic has then read the volume too early.
 */
export const scriptWaitingForFile = (gate: string, command: string) =>
  `( ${OUTLIVE_TERM}
{ until [ -e ${gate} ]; do sleep 0.02; done; : >${gate}.passed; cat ${gate}; } |
${command} --exclude-file=/dev/stdin
code=$?; [ -e ${gate}.passed ] || code=137; exit $code )`;

interface Gated<T> {
  /** Runs the restic backup. It has to pass `gate` to its restic calls. */
  readonly backUp: (gate: string) => Promise<T>;
  /** Runs while restic starts. restic reads the volume only if this has succeeded. */
  readonly first: () => Promise<void>;
}

export async function runWithDelayedRead<T>(
  shell: Shell,
  { backUp, first }: Gated<T>,
  signal: AbortSignal,
): Promise<T> {
  const gate = `/tmp/ordinal-gate-${nameSuffix(systemRandom)}${nameSuffix(systemRandom)}`;
  const open = (pattern: string) =>
    outputOf(shell, `echo '${pattern}' >${gate}.new && mv ${gate}.new ${gate}`);
  const running = backUp(gate);
  const ended = running.catch(() => {});
  try {
    await first().catch(async (error: unknown) => {
      await open(INVALID_PATTERN).then(
        () => ended,
        () => {},
      );
      throw error;
    });
    await open('');
    return await running;
  } finally {
    // An interruption also ends restic, which needs its pod to remove the lock.
    if (signal.aborted) await ended;
  }
}
