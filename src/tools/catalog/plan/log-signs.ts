// Finds the cause of a failure in the log of a database, for `ordinal why` and `ordinal check`.
import { REPAIR_ADVICE } from '../../../core/base/pure/repair-advice.ts';
import { CATALOG } from './catalog.ts';
import type { Database, LogPattern } from './database.ts';

export interface LoggedCause extends Omit<LogPattern, 'advice'> {
  readonly advice: string;
}

const DAMAGE_ADVICE = `The log reports damaged files. Restore a backup, or ${REPAIR_ADVICE}.`;

/** How programs in general report damage. Their checks and their crash reports use like words. */
const DAMAGE: LoggedCause = {
  sign: /(?<!\b(?:not?|be) )\bcorrupt(ed(?! (size|double-linked|top size|unsorted))|ion(:| detected))|\b(is|are) corrupt\b(?!, improperly)|checksum (mismatch|error)|bad file format|disk image is malformed|file is not a database/i,
  cause: 'damage',
  advice: DAMAGE_ADVICE,
};

/** Each advice begins with the repair. What only prevents the next failure comes after it. */
function usualAdvice({ cause }: LogPattern, { versions, members }: Database): string {
  switch (cause) {
    case 'version':
      return `This version cannot open the data of the one that ran before. Go back to that image. ${versions?.advice ?? ''}`.trim();
    case 'owner':
      return 'The files on the volume belong to another user. Set runAsUser back, or change their owner with chown in an init container; fsGroup changes only their group.';
    case 'mode':
      return 'fsGroup has made the files group-writable, which the server rejects. Repair the mode with chmod in an init container or in the entry point: chmod 700 for a data directory, and chmod 600 for a file. Keep that step, or then set fsGroupChangePolicy: OnRootMismatch, which repairs nothing, and protects only what is below the root of the volume.';
    case 'damage':
      return DAMAGE_ADVICE;
    default:
      return `Too few members are running for a quorum. After a scale-down, scale up again. ${members?.advice ?? ''}`.trim();
  }
}

/**
 * The log patterns of all databases. They are distinctive, so they also work for an image that the
 * catalog does not know.
 */
export const LOGGED_CAUSES: readonly LoggedCause[] = [
  ...CATALOG.flatMap((database) =>
    (database.logSigns ?? []).map((sign) => ({
      ...sign,
      advice: sign.advice ?? usualAdvice(sign, database),
    })),
  ),
  DAMAGE,
];

/** The cause that one line of a log shows, unless a later line shows that it has passed. */
export function causeInLine(lines: readonly string[], index: number): LoggedCause | undefined {
  return LOGGED_CAUSES.find(
    ({ sign, endedBy }) =>
      sign.test(lines[index] ?? '') &&
      !(endedBy && lines.slice(index).some((line) => endedBy.test(line))),
  );
}

/** The latest line that shows one of these causes. */
export function latestSignOf(causes: readonly LoggedCause['cause'][], lines: readonly string[]) {
  for (let index = lines.length - 1; index >= 0; index--) {
    const found = causeInLine(lines, index);
    if (found && causes.includes(found.cause)) return { ...found, line: lines[index] ?? '' };
  }
  return undefined;
}

const STOP_REFUSALS = CATALOG.flatMap(({ stopRefusals = [] }) => stopRefusals);

/** The line of a server's log in which it refuses to stop, and what helps against that. */
export function stopRefusalIn(lines: readonly string[]) {
  for (const line of lines) {
    const refusal = STOP_REFUSALS.find(({ sign }) => sign.test(line));
    if (refusal) return { line, advice: refusal.advice };
  }
  return undefined;
}

/** The line of a server's log which shows that the server was not shut down before this start. */
export function crashRecoveryIn(log: string): string | undefined {
  const { crashRecovery } =
    CATALOG.find(
      (database) => database.crashRecovery?.test(log) && !database.copiedFiles?.test(log),
    ) ?? {};
  return crashRecovery && log.split('\n').find((line) => crashRecovery.test(line));
}
