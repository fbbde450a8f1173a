// What restic reports in its exit codes and its JSON, wherever it runs.
import { humanDuration } from '../../../../core/api/meta/duration.ts';
import { isJsonObject } from '../../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { type Warn } from '../../../../core/base/pure/warning.ts';
import type { ExecOutcome } from '../../../../core/client/exec.ts';
import { certificateAdvice } from '../certificate-advice.ts';

export const RESTIC_EXIT = {
  incomplete: 3,
  noRepository: 10,
  locked: 11,
  wrongPassword: 12,
} as const;
/** The first version that reports errors and the result of `check` as JSON. */
const MINOR_VERSION_MIN = 18;

/** Runs restic with these arguments on one repository. */
export type Restic = (words: readonly string[]) => Promise<ExecOutcome>;

export interface ListedResticSnapshot {
  readonly id: string;
  readonly time: string;
  readonly hostname?: string;
  readonly tags?: readonly string[] | null;
}

export type ResticMessage = Readonly<Record<string, unknown>>;

/** Undefined for a line of text. */
export function messageOf(line: string): ResticMessage | undefined {
  try {
    const value: unknown = JSON.parse(line);
    return isJsonObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

export const resticSummaryOf = (output: Buffer | string) =>
  output
    .toString()
    .split('\n')
    .map(messageOf)
    .findLast((message) => message?.['message_type'] === 'summary');

/** Calls `onLine` with each complete line of a stream. */
export function lineReader(onLine: (line: string) => void): (piece: Buffer) => void {
  let rest: Buffer = Buffer.alloc(0);
  return (piece) => {
    const all = Buffer.concat([rest, piece]);
    const end = all.lastIndexOf('\n') + 1;
    rest = all.subarray(end);
    for (const line of all.toString('utf8', 0, end).split('\n').slice(0, -1)) onLine(line);
  };
}

/** Returns restic's last error messages. They are meant for display, not for parsing. */
export function lastErrorsOf({ exitCode, stderr }: ExecOutcome): string {
  const texts = stderr
    .toString()
    .split('\n')
    .map((line) => {
      const { error, message = line } = messageOf(line) ?? {};
      const text = isJsonObject(error) ? error['message'] : message;
      return typeof text === 'string' ? text.trim().split('\n')[0]! : '';
    })
    .map((text) => text.replace(/^Fatal: |^.* retrying after \S+: /, '').slice(0, 300))
    .filter((text) => text !== '' && !/context canceled|received, cleaning up/.test(text));
  if (exitCode === 124) texts.push('it timed out');
  if (exitCode === 137) texts.push('restic was killed, probably for lack of memory');
  return [...new Set(texts)].slice(-3).join('; ') || `exit code ${exitCode}`;
}

export const untrustedAdviceOf = ({ stderr }: ExecOutcome) =>
  certificateAdvice(stderr.toString(), 'RESTIC_CACERT');

const ACTIONS: Readonly<Record<number, string>> = {
  [RESTIC_EXIT.noRepository]: 'check the location',
  [RESTIC_EXIT.locked]:
    'wait for the other command; the lock of one that was killed is removed after 30 minutes',
  [RESTIC_EXIT.wrongPassword]: 'set RESTIC_PASSWORD to the password of this location',
};

/** Returns the standard output. Throws OrdinalError `ORD_RESTIC` if restic has failed. */
export function stdoutOrThrow(outcome: ExecOutcome, what: string): Buffer {
  if (outcome.exitCode === 0) return outcome.stdout;
  const action = ACTIONS[outcome.exitCode] ?? untrustedAdviceOf(outcome);
  const message = `restic cannot ${what}: ${lastErrorsOf(outcome)}`;
  throw new OrdinalError('ORD_RESTIC', message, { ...(action && { action }) });
}

/** Throws OrdinalError `ORD_RESTIC` unless `restic version` has printed a supported version. */
export function checkVersion(output: string, where: string, action: string): void {
  const [, major, minor] = /"version":"(\d+)\.(\d+)/.exec(output) ?? [];
  if (Number(major) > 0 || Number(minor) >= MINOR_VERSION_MIN) return;
  const found = output.trim() === '' ? 'no restic' : 'a restic that is too old';
  const message = `${where} has ${found}; version 0.${MINOR_VERSION_MIN} or later is needed`;
  throw new OrdinalError('ORD_RESTIC', message, { action });
}

/** Throws OrdinalError `ORD_RESTIC`. */
export async function listSnapshots(restic: Restic, filter: readonly string[] = []) {
  return parseSnapshots(await restic(['snapshots', '--no-lock', ...filter]));
}

export function parseSnapshots(outcome: ExecOutcome): ListedResticSnapshot[] {
  const all = JSON.parse(
    stdoutOrThrow(outcome, 'list its snapshots').toString(),
  ) as ListedResticSnapshot[];
  return all.toSorted((one, other) => Date.parse(one.time) - Date.parse(other.time));
}

/**
 * Wraps `restic` for commands that need a lock. If the repository is locked, it removes the locks
 * that restic knows to be stale, and retries for up to `waitMs`.
 */
export function withLockRetries(
  restic: Restic,
  { waitMs, warn }: { readonly waitMs: number; readonly warn: Warn },
): Restic {
  return async (words) => {
    const outcome = await restic(words);
    if (outcome.exitCode !== RESTIC_EXIT.locked) return outcome;
    await restic(['unlock']);
    warn(`waiting up to ${humanDuration(waitMs)} for a lock on a restic repository`);
    return await restic([`--retry-lock=${Math.ceil(waitMs / 1000)}s`, ...words]);
  };
}
