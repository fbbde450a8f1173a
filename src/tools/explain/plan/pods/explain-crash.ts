// Explains why a container exited, from its status and the end of its log.
import type {
  ContainerStateTerminated,
  ContainerStatus,
  Pod,
} from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { goDurationMs } from '../../../../core/api/meta/go-duration.ts';
import { formatTime, parseTime } from '../../../../core/base/pure/time.ts';
import { latestSignOf } from '../../../catalog/plan/log-signs.ts';
import { kubectl, logsCommand } from '../command.ts';
import { logKey, newestWarning, type ClusterFacts } from '../facts.ts';
import { missesClusterDns } from '../network/failed-lookups.ts';
import { makeReason, type Reason } from '../reason.ts';
import { explainFullClaims, possiblyFullClaims } from '../volumes/explain-full-volume.ts';
import { spaceAdvice } from '../volumes/space-advice.ts';
import {
  containerOf,
  killingProbe,
  probePortMismatch,
  probeCause,
  probeTarget,
} from './failed-probe.ts';
import { loggedCause } from './logged-cause.ts';
import { runsAsPlainProcesses } from './plain-processes.ts';
import { platformAdvice } from './wrong-platform.ts';

/**
 * The length at which a line is cut. A kubelet keeps this much of a probe's output, so only log
 * lines can be longer.
 */
const MESSAGE_MAX = 10_240;

/** The kubelet's termination reasons for a process that never started. */
const NEVER_RAN = ['StartError', 'ContainerCannotRun'];

export function explainCrash(pod: Pod, status: ContainerStatus, facts: ClusterFacts): Reason {
  const { name, state, lastState, restartCount } = status;
  const ended = state?.terminated ?? lastState?.terminated;
  if (ended && hasEndedWithNode(pod, ended) && isResuming(pod, facts)) {
    const message = `container ${name} has stopped together with its node, and starts again`;
    return makeReason('ContainerResumes', { message, opensAt: nextStart(status), byItself: true });
  }
  const often = restartCount === 1 ? 'once' : `${restartCount} times`;
  const times = restartCount > 0 ? `, restarted ${often}` : '';
  const isNeverRan = NEVER_RAN.includes(ended?.reason ?? '');
  const logs = [logsCommand(pod, name, state?.terminated === undefined)];
  const reason = makeReason(isNeverRan ? 'ContainerRefused' : 'ContainerCrashes', {
    message: `container ${name} ${howItEnded(pod, status, facts)}${times}`,
    ...remedyOf(pod, status, facts),
    ...lastLinesOf(pod, status, facts),
    opensAt: nextStart(status),
    commands: isNeverRan ? [kubectl('describe', pod)] : logs,
    ofTemplate: true,
  });
  const warning = newestWarning(facts, pod, NODE_LIMITS)?.message;
  const ofNode = warning ? [{ how: `its node warns: ${warning}`, commands: [] }] : [];
  return { ...reason, opens: [...ofNode, ...reason.opens] };
}

/** The events with which Ordinal's kubelet says that a container may not work on its machine. */
const NODE_LIMITS = ['OneUserOnly', 'FolderNotWritable'];

/**
 * Whether the container was lost together with its node. It then has an exit code, but did not fail
 * by itself.
 */
export const wasLostWithNode = ({ reason = '' }: ContainerStateTerminated) =>
  reason.endsWith('Unknown');

/** How long a node that has returned may take to start its containers again. */
const RESUMING_MS_MAX = 120_000;

/** Times in the API are whole seconds, and a kubelet reports a little late. */
const SLACK_MS = 2000;

const sandboxChangeMs = ({ status }: Pod) =>
  parseTime(findCondition(status?.conditions, 'PodReadyToStartContainers')?.lastTransitionTime) ??
  NaN;

/** The pod has lost its sandbox as well, as between `ordinal down` and `up`. That is no crash. */
export function hasEndedWithNode(pod: Pod, ended: ContainerStateTerminated): boolean {
  const [startedMs = NaN, finishedMs = NaN] = [ended.startedAt, ended.finishedAt].map(parseTime);
  const changedMs = sandboxChangeMs(pod);
  return (
    wasLostWithNode(ended) ||
    (changedMs > startedMs + SLACK_MS && changedMs + SLACK_MS >= finishedMs)
  );
}

const isResuming = (pod: Pod, { nowMs }: ClusterFacts) =>
  (pod.spec?.restartPolicy ?? 'Always') === 'Always' &&
  nowMs - sandboxChangeMs(pod) < RESUMING_MS_MAX;

/**
 * The thresholds at which a running container counts as crash-looping. It runs between two crashes,
 * and without a probe it is even ready then.
 */
export const CRASH_LOOP_THRESHOLDS = { restartsMin: 2, runsMs: 30_000 };

export function explainCrashLoops(pod: Pod, facts: ClusterFacts): Reason[] {
  return (pod.status?.containerStatuses ?? []).flatMap((status) => {
    const { name, state, lastState, restartCount } = status;
    const startedMs = parseTime(state?.running?.startedAt) ?? -Infinity;
    const isFresh =
      facts.nowMs - startedMs < CRASH_LOOP_THRESHOLDS.runsMs &&
      restartCount >= CRASH_LOOP_THRESHOLDS.restartsMin;
    const ended = lastState?.terminated;
    if (!isFresh || !ended || hasEndedWithNode(pod, ended)) return [];
    if (ended.exitCode === 0 && !killingProbe(pod, status, facts)) return [];
    return makeReason('ContainerRestarts', {
      message:
        `container ${name} ${howItEnded(pod, status, facts)}; it is ` +
        `running again after ${restartCount} restarts`,
      since: ended.finishedAt,
      ...remedyOf(pod, status, facts),
      ...lastLinesOf(pod, status, facts),
      commands: [logsCommand(pod, name, true)],
    });
  });
}

/** `ended with exit code 7: no such table`. */
export function howItEnded(pod: Pod, status: ContainerStatus, facts: ClusterFacts): string {
  const ended = status.state?.terminated ?? status.lastState?.terminated;
  const { reason = '', exitCode, message = '' } = ended ?? {};
  if (NEVER_RAN.includes(reason)) return `cannot be started: ${shortenErrorMessage(message)}`;
  if (reason === 'OOMKilled') {
    const limit = containerOf(pod, status.name)?.resources?.limits?.['memory'];
    return `was killed because it used more memory than its limit${limit ? ` of ${limit}` : ''}`;
  }
  const deadly = killingProbe(pod, status, facts);
  if (deadly) {
    const cause = probeCause(
      shortenErrorMessage(deadly.said),
      probePortMismatch(pod, status.name, deadly),
    );
    return `was killed because its ${deadly.probe} probe failed${probeTarget(pod, status.name, deadly.probe)}${cause && `: ${cause}`}`;
  }
  const lastLine = lastLinesOf(pod, status, facts).lastLines?.at(-1) ?? '';
  // A termination message that is the end of the log is shown line by line below.
  const isLogged = lastLine !== '' && message.trimEnd().endsWith(`\n${lastLine}`);
  const cause = loggedCause(pod, status.name, outputOf(pod, status, facts))?.line.trim();
  const said = (isLogged ? '' : message.trim()) || cause || lastLine;
  return `exited with code ${exitCode ?? '?'}${said && `: ${shortenErrorMessage(said)}`}`;
}

/** How many log lines are shown. The cause is usually a few lines above the end of the log. */
const LAST_LINES = 8;

/**
 * Returns the `lastLines` field for a reason: the end of the log, or else a multi-line termination
 * message.
 */
export function lastLinesOf(
  pod: Pod,
  { name, state, lastState }: ContainerStatus,
  { logs }: ClusterFacts,
): Pick<Reason, 'lastLines'> {
  const message = (state?.terminated ?? lastState?.terminated)?.message?.trim() ?? '';
  const longMessage = message.includes('\n') ? message : '';
  const lines = (logs?.get(logKey(pod, name)) ?? longMessage).split('\n');
  const last = lines.filter((line) => line.trim() !== '').slice(-LAST_LINES);
  return last.length > 0 ? { lastLines: last.map((line) => cut(line.trimEnd())) } : {};
}

/** Removes the middle of a line that would flood the terminal. */
function cut(line: string): string {
  if (line.length <= MESSAGE_MAX) return line;
  return `${line.slice(0, MESSAGE_MAX / 2)} … ${line.slice(-MESSAGE_MAX / 2)}`;
}

const NOT_EXECUTABLE = /exec format error/i;

/** The exit code after SIGKILL. */
const KILLED = 137;

function outputOf(
  pod: Pod,
  { name, state, lastState }: ContainerStatus,
  { logs }: ClusterFacts,
): string {
  const ended = state?.terminated ?? lastState?.terminated;
  return `${logs?.get(logKey(pod, name)) ?? ''}\n${ended?.message ?? ''}`;
}

/**
 * Whether the container may have crashed because it cannot open its data: the program exited by
 * itself, and nothing points to a cause other than its version.
 */
export function mayHaveRejectedData(
  pod: Pod,
  status: ContainerStatus,
  facts: ClusterFacts,
): boolean {
  const ended = status.state?.terminated ?? status.lastState?.terminated;
  if (!ended || [0, KILLED].includes(ended.exitCode) || NEVER_RAN.includes(ended.reason ?? '')) {
    return false;
  }
  const said = outputOf(pod, status, facts);
  const { cause = 'version' } = loggedCause(pod, status.name, said) ?? {};
  const isOutside = missesClusterDns(pod, facts) || NOT_EXECUTABLE.test(said);
  return ['version', 'damage'].includes(cause) && !isOutside && !killingProbe(pod, status, facts);
}

function remedyForSpace(pod: Pod, said: string, facts: ClusterFacts): string {
  if (explainFullClaims(pod, facts).length > 0)
    return 'it needs space on that volume; see the logs:';
  const claims = possiblyFullClaims(pod, said, facts);
  const where = claims.length > 0 ? `the volume of its PVC ${claims.join(' or ')}` : 'its disk';
  const remedy = `${where} is full: free up space, or expand it by requesting more in its PVC`;
  const advice = spaceAdvice(pod, claims);
  return advice ? `${remedy}. ${advice}. See the logs:` : `${remedy}; see the logs:`;
}

function remedyOf(pod: Pod, status: ContainerStatus, facts: ClusterFacts): { opens: string } {
  const ended = status.state?.terminated ?? status.lastState?.terminated;
  if (NOT_EXECUTABLE.test(outputOf(pod, status, facts)))
    return {
      opens: `${platformAdvice(pod)}; a script without a #! line fails alike. For details:`,
    };
  if (NEVER_RAN.includes(ended?.reason ?? '')) {
    const lacksCommand = /exec.*(not found|no such file)/i.test(ended?.message ?? '');
    const how = lacksCommand
      ? 'specify a command that exists in the image'
      : 'fix the cause named in the message';
    return { opens: `${how}; see the events of the pod:` };
  }
  if (ended?.reason === 'OOMKilled') {
    const how = 'raise resources.limits.memory, or reduce the memory that the application uses';
    return { opens: `${how}; see the logs:` };
  }
  const running = pod.status?.containerStatuses?.find(({ state }) => state?.running);
  if (ended?.exitCode === 0 && running && /Never|OnFailure/.test(pod.spec?.restartPolicy ?? '')) {
    return {
      opens: `it has finished, but container ${running.name} keeps the pod running; if a service mesh has injected that one, turn the injection off for this pod, or use a native sidecar; see the logs:`,
    };
  }
  const said = outputOf(pod, status, facts);
  // Of a program that a probe has killed, the answer to that probe is the last word.
  const deadly = killingProbe(pod, status, facts);
  const logged =
    latestSignOf(['quota'], [deadly?.said ?? '']) ?? loggedCause(pod, status.name, said);
  if (logged?.cause === 'space') return { opens: remedyForSpace(pod, said, facts) };
  if (['owner', 'mount'].includes(logged?.cause ?? '') && runsAsPlainProcesses(pod)) {
    return {
      opens:
        'as a plain process, it may be writing to a folder of the machine instead of its volume; see the logs:',
    };
  }
  if (logged) return { opens: `${logged.advice} See the logs:` };
  if (deadly) {
    const remedy =
      probePortMismatch(pod, status.name, deadly)?.remedy ?? 'give the probe more time';
    return { opens: `${remedy}, or check why the application does not respond; see the logs:` };
  }
  if (ended?.exitCode === 0) {
    return { opens: 'the main process of the container must keep running; see the logs:' };
  }
  if (ended?.exitCode === KILLED) {
    return { opens: 'it was killed, or its node went down; if that repeats, see the logs:' };
  }
  return { opens: 'fix the error that makes the application exit; see the logs:' };
}

/** When the back-off is over. */
function nextStart({ state, lastState }: ContainerStatus): string | undefined {
  const delay = /back-off ([0-9hms]+) restarting/.exec(state?.waiting?.message ?? '')?.[1];
  const finishedMs = parseTime((state?.terminated ?? lastState?.terminated)?.finishedAt);
  return delay && finishedMs ? formatTime(finishedMs + (goDurationMs(delay) ?? 0)) : undefined;
}

/** Strips the redundant prefixes and RPC details from an error message. */
export function shortenErrorMessage(message: string): string {
  const cause = message
    .replace(/^Back-off pulling image "[^"]*": /, '')
    .replace(/^(ErrImagePull|Failed to pull image "[^"]*"): /, '')
    .replace(/^(rpc error: code = \w+ desc = |Error: )/, '')
    .replace(/^failed to create (?:containerd task|shim task): .*?(?=exec: )/s, '');
  return cut(
    cause
      .split('\n')
      .map((line) => line.trim())
      .filter(Boolean)
      .join(' '),
  );
}

function failedContainer({ status }: Pod): ContainerStatus | undefined {
  const { initContainerStatuses = [], containerStatuses = [] } = status ?? {};
  return [...initContainerStatuses, ...containerStatuses].find(
    ({ state }) => (state?.terminated?.exitCode ?? 0) !== 0,
  );
}

/** Describes how the failed container of a terminated pod exited. */
export function explainPodFailure(pod: Pod, facts: ClusterFacts): string | undefined {
  const failed = failedContainer(pod);
  return failed && `container ${failed.name} ${howItEnded(pod, failed, facts)}`;
}

export function lastLinesOfFailedContainer(
  pod: Pod,
  facts: ClusterFacts,
): Pick<Reason, 'lastLines'> {
  const failed = failedContainer(pod);
  return failed ? lastLinesOf(pod, failed, facts) : {};
}
