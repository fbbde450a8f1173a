// Lets `restic backup` open and lock its repository while the member still runs, which takes a
// second. restic then reads more exclusions from a pipe, and waits there until the gate is opened.
import { nameSuffix, systemRandom } from '../../../core/base/random.ts';
import { outputOf, type Shell } from '../../../core/volume-copy/helper-job.ts';

/** On such an exclusion, restic removes its lock and ends without reading the volume. */
const INVALID_PATTERN = '[';

/**
 * The script fails if the pipe was closed for another reason, because restic has then read too
 * early.
 */
export const gatedScript = (gate: string, command: string) =>
  `( { until [ -e ${gate} ]; do sleep 0.02; done; : >${gate}.passed; cat ${gate}; } |
${command} --exclude-file=/dev/stdin
code=$?; [ -e ${gate}.passed ] || code=137; exit $code )`;

interface Gated<T> {
  /** Gets the `gate` for its calls of restic. */
  readonly backUp: (gate: string) => Promise<T>;
  /** Runs while restic starts. restic reads the volume only if this has succeeded. */
  readonly first: () => Promise<void>;
}

export async function behindGate<T>(shell: Shell, { backUp, first }: Gated<T>): Promise<T> {
  const gate = `/tmp/ordinal-gate-${nameSuffix(systemRandom)}${nameSuffix(systemRandom)}`;
  const open = (pattern: string) =>
    outputOf(shell, `echo '${pattern}' >${gate}.new && mv ${gate}.new ${gate}`);
  const running = backUp(gate);
  const ended = running.catch(() => {});
  await first().catch(async (error: unknown) => {
    await open(INVALID_PATTERN).then(
      () => ended,
      () => {},
    );
    throw error;
  });
  await open('');
  return await running;
}
