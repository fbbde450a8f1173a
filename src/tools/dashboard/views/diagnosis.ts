// What a workload waits for, in the sentences of `ordinal why`, the worst first.
import type {
  CronJob,
  DaemonSet,
  Deployment,
  Job,
  Pod,
} from '../../../core/api/generated/types.ts';
import { isConditionTrue } from '../../../core/api/meta/conditions.ts';
import { isTerminating } from '../../../core/api/meta/object.ts';
import { type AnySet, isDividedSet } from '../../../core/api/ordinal/any-set.ts';
import { desiredOrdinals } from '../../../core/api/ordinal/members.ts';
import { parseTime } from '../../../core/base/pure/time.ts';
import { isRunningReady } from '../../../core/workload/plan/pod-state.ts';
import type { Command } from '../../explain/plan/command.ts';
import { explainObject } from '../../explain/plan/explain-any.ts';
import { explainLonePod } from '../../explain/plan/explain-object.ts';
import type { MemberReport, Reason, Step } from '../../explain/plan/reason.ts';
import { explainSet } from '../../explain/plan/sets/explain-set.ts';
import { type WriteStep, writeText } from '../../explain/written.ts';
import type { Workload } from '../cluster/workloads.ts';
import type { Advice, StatusTone, WaitView } from '../protocol.ts';

export const TONE_OF_SEVERITY = {
  down: 'bad',
  degraded: 'bad',
  waiting: 'wait',
  well: 'ok',
} as const;

export interface Finding {
  /** The waiting members, such as `web-2` or `web-3…9`. Empty for the workload itself. */
  readonly who: string;
  readonly reason: Reason;
}

export interface Diagnosis {
  readonly tone: StatusTone;
  readonly summary: string;
  readonly ready: number;
  readonly wanted: number;
  readonly findings: readonly Finding[];
  /** The member reports, if the workload is a set. */
  readonly reports: readonly MemberReport[];
}

export function diagnose(workload: Workload): Diagnosis {
  const { set, pods, facts } = workload;
  const local = pods.filter((pod) => isRunningReady(pod) && !isTerminating(pod)).length;
  if (!set) return diagnoseOther(workload, local);
  const { summary, waits, members } = explainSet(set, facts);
  const findings = worstFirst([
    ...waits.map((reason) => ({ who: '', reason })),
    ...members.flatMap((member) =>
      member.waits.map((reason) => ({ who: whoOf(member), reason: dated(reason, member) })),
    ),
  ]);
  const wanted = desiredOrdinals(set).count;
  const ready = isDividedSet(set)
    ? members
        .filter(({ state }) => state === 'ready')
        .reduce((sum, { ordinals }) => sum + ordinals.last - ordinals.first + 1, 0)
    : local;
  const tone = toneOf(findings, { ready, wanted });
  return { tone, summary, ready, wanted, findings, reports: members };
}

function diagnoseOther({ object, facts }: Workload, ready: number): Diagnosis {
  const isDone =
    object.kind === 'Job'
      ? isConditionTrue((object as Job).status?.conditions, 'Complete')
      : object.kind === 'Pod' && (object as Pod).status?.phase === 'Succeeded';
  if (isDone) return { tone: 'rest', summary: 'done', ready, wanted: 0, findings: [], reports: [] };
  const { summary = '', waits = [] } =
    (object.kind === 'Pod' ? explainLonePod(object as Pod, facts) : explainObject(object, facts)) ??
    {};
  const findings = worstFirst(waits.map((reason) => ({ who: '', reason })));
  if (object.kind === 'CronJob') {
    const isSuspended = (object as CronJob).spec?.suspend === true;
    const tone = isSuspended ? 'rest' : toneOf(findings, { ready: 1, wanted: 1 });
    return { tone, summary, ready, wanted: 0, findings, reports: [] };
  }
  const wanted = wantedOf(object);
  return {
    tone: toneOf(findings, { ready, wanted }),
    summary,
    ready,
    wanted,
    findings,
    reports: [],
  };
}

function wantedOf(object: Workload['object']): number {
  if (object.kind === 'Deployment') return (object as Deployment).spec?.replicas ?? 1;
  if (object.kind === 'DaemonSet') return (object as DaemonSet).status?.desiredNumberScheduled ?? 0;
  return object.kind === 'Job' ? ((object as Job).status?.active ?? 0) : 1;
}

/** A reason without a start time inherits that of its member's state. */
const dated = (reason: Reason, { since }: MemberReport): Reason =>
  since === undefined ? reason : { since, ...reason };

function whoOf({ object, ordinals: { first, last } }: MemberReport): string {
  const name = object.slice(object.indexOf('/') + 1);
  return last > first ? `${name}…${last}` : name;
}

/** Whether the reason needs the user. Waiting for another object is not a root cause. */
export const needsUser = ({ byItself, waitsFor }: Reason): boolean =>
  !byItself && waitsFor === undefined;

function worstFirst(findings: readonly Finding[]): Finding[] {
  const rank = ({ reason }: Finding) => (needsUser(reason) ? 0 : reason.waitsFor ? 2 : 1);
  return findings.toSorted((left, right) => rank(left) - rank(right));
}

function toneOf(
  findings: readonly Finding[],
  counts: { ready: number; wanted: number },
): StatusTone {
  if (findings.some(({ reason }) => needsUser(reason))) return 'bad';
  if (findings.length > 0 || counts.ready < counts.wanted) return 'wait';
  return counts.wanted === 0 ? 'rest' : 'ok';
}

export function waitView({ who, reason }: Finding, write: WriteStep): WaitView {
  const { message, since, opensAt, waitsFor, byItself, opens, lastLines = [] } = reason;
  return {
    who,
    message: writeText(message, write),
    sinceMs: parseTime(since),
    opensAtMs: parseTime(opensAt),
    waitsFor: waitsFor?.slice(waitsFor.indexOf('/') + 1),
    byItself,
    lastLines,
    advice: opens.map((step) => adviceOf(step, write)),
  };
}

function adviceOf(step: Step, write: WriteStep): Advice {
  const { how, commands } = write(step);
  const runnable = step.commands.map(canRun);
  return { how, commands: commands.map((text, at) => ({ text, canRun: runnable[at] === true })) };
}

const RUNNABLE = [
  'delete',
  'patch',
  'scale',
  'why',
  'rollout',
  'uncordon',
  'describe',
  'get',
  'logs',
  'heal',
  'expand',
];

/**
 * The options that a runnable command may have. Any other argument with a leading dash may have
 * been injected through an object's spec, and could select another server.
 */
const OPTION =
  /^(-[Acnop]|--(all-namespaces|from|namespace|overwrite|previous|replicas|requests|show-labels|to-revision|type|volume|wait)(=.*)?)$/;

/**
 * Whether the dashboard may run the command: it needs no terminal, no file and no upper-case
 * placeholder. Commands that may lose data must be typed: forced deletion, and deleting anything
 * but a pod.
 */
export function canRun({ args, ordinals }: Command): boolean {
  const hasBlank = args.some((word) => /\b[A-Z]{3,}\b/.test(word));
  const [verb = '', object = ''] = args;
  if (args.some((word) => word.startsWith('-') && !OPTION.test(word))) return false;
  if (verb === 'delete' && (!object.startsWith('pod/') || args.includes('--force'))) return false;
  return ordinals === undefined && !hasBlank && RUNNABLE.includes(verb);
}

/** The name of the revision that members are to have. */
export const updateRevisionOf = (set: AnySet): string => set.status?.updateRevision ?? '';
