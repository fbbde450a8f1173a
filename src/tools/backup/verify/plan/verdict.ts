// Decides the result of a verification. A backup fails only on evidence about its data.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { nameOf, uidOf } from '../../../../core/api/meta/object.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import {
  containerStatusesOf,
  isUp,
  MIN_READY_MS,
} from '../../../../core/workload/plan/working-pods.ts';
import { COMMAND_FAILED } from '../../format/plan/failed-command.ts';
import {
  DNS_FAILURE_PATTERN,
  INCONCLUSIVE_EXIT_CODES,
  lastCrashOf,
  type Crash,
  type ObservedCopy,
} from './server-crash.ts';

export interface MemberResult {
  readonly member: string;
  /** Undefined if there is no command, or if it is not known to have finished. */
  readonly exitCode?: number | undefined;
  /** Why the command did not succeed. */
  readonly failure?: string | undefined;
  /** The end of what the command printed. */
  readonly output: string;
}

export interface Observation extends ObservedCopy {
  /** Why the copy never worked. */
  readonly obstacle?: string | undefined;
  /** The pods as they were when the copy worked, before the command ran. */
  readonly working: readonly Pod[];
  readonly members: readonly MemberResult[];
}

export interface VerificationVerdict {
  readonly result: 'passed' | 'failed' | 'inconclusive';
  /**
   * The reason for a failure is stored unencrypted, so it quotes nothing that the pods have
   * printed.
   */
  readonly reason?: string;
  /** The names of the pods in which the backup has failed. */
  readonly culprits?: readonly string[];
}

/**
 * Matches a shell's message that it could not run a command. In a pipeline, the exit code does not
 * show that failure.
 */
const NOT_RUN = /^\S*sh: .*(not found|syntax error)|executable file .*not found/im;
const ISOLATED = 'The copy is isolated, so it may lack a Service or a host that the original uses';

/** `doubts` are the reasons why a copy that works does not prove that the backup has the data. */
export function verdictOf(seen: Observation, doubts: readonly string[] = []): VerificationVerdict {
  const crashes = seen.pods.flatMap((pod) => lastCrashOf(pod, seen) ?? []);
  const suspect = crashes.filter(({ excuse }) => !excuse);
  const proven = suspect.filter((crash) => crash.isExamined && isCurrent(crash, seen));
  if (proven.length > 0) {
    const culprits = proven.map(({ pod }) => nameOf(pod));
    const reason = `the server crashed on the restored data: ${proven.map(exitText).join('; ')}`;
    return { result: 'failed', reason, culprits };
  }
  const obstacle = seen.obstacle ?? disturbanceOf(seen);
  if (obstacle) {
    const hint = seen.obstacle && seen.pods.some(({ pod }) => hasRun(pod) && !isUp(pod));
    return inconclusive([obstacle, ...crashes.map(doubtText), ...(hint ? [ISOLATED] : [])]);
  }
  const failing = seen.members.filter(({ failure }) => failure !== undefined);
  const culprits = failing.filter(isAnswer).map(({ member }) => member);
  if (culprits.length > 0)
    return { result: 'failed', reason: `${COMMAND_FAILED} ${culprits.join(', ')}`, culprits };
  if (failing.length > 0) {
    const names = abbreviatedList(failing.map(({ member, failure }) => `${member} (${failure})`));
    const hint = failing.some(({ output }) => DNS_FAILURE_PATTERN.test(output)) ? [ISOLATED] : [];
    return inconclusive([`the command could not check the data in ${names}`, ...hint]);
  }
  const open = [...suspect.map(doubtText), ...doubts];
  return open.length > 0 ? inconclusive(open) : { result: 'passed' };
}

const inconclusive = (sentences: readonly string[]): VerificationVerdict => ({
  result: 'inconclusive',
  reason: sentences.join('. '),
});

const isAnswer = ({ exitCode, output }: MemberResult) =>
  exitCode !== undefined &&
  !INCONCLUSIVE_EXIT_CODES.has(exitCode) &&
  !NOT_RUN.test(output) &&
  !DNS_FAILURE_PATTERN.test(output);

/** False for a crash from which the server seems to have recovered. */
function isCurrent({ pod, status, end }: Crash, { working, nowMs }: Observation): boolean {
  if (!status.state?.running) return true;
  const before = working.find((other) => uidOf(other) === uidOf(pod));
  const earlier = before && containerStatusesOf(before).find(({ name }) => name === status.name);
  if (earlier) return status.restartCount > earlier.restartCount;
  return status.restartCount > 1 && nowMs - Date.parse(end.finishedAt ?? '') < MIN_READY_MS;
}

function disturbanceOf({ working, pods }: Observation): string | undefined {
  const markOf = (pod: Pod) =>
    [uidOf(pod), ...containerStatusesOf(pod).map((status) => status.restartCount)].join();
  const marks = new Set(pods.filter(({ pod }) => isUp(pod)).map(({ pod }) => markOf(pod)));
  const names = working.filter((pod) => !marks.has(markOf(pod))).map(nameOf);
  return names.length > 0 ? `${abbreviatedList(names)} did not stay ready` : undefined;
}

const hasRun = (pod: Pod) =>
  containerStatusesOf(pod).some(({ state, lastState }) => !state?.waiting || lastState?.terminated);

const exitText = ({ pod, end }: Crash) => `${nameOf(pod)} exited with ${end.exitCode}`;

function doubtText(crash: Crash): string {
  const doubt = crash.isExamined ? 'it has started again' : 'its log or events could not be read';
  return `${exitText(crash)}, but ${crash.excuse ?? doubt}`;
}
