// What a workload waits for, in the sentences of `ordinal why`, the worst first.
import type { DaemonSet, Deployment, Job, Pod } from '../../api/generated/types.ts';
import { isConditionTrue } from '../../api/meta/conditions.ts';
import { nameOf } from '../../api/meta/object.ts';
import type { AnySet } from '../../api/ordinal/any-set.ts';
import { parseTime } from '../../base/time.ts';
import { placesOf } from '../../controllers/statefulset/plan/places.ts';
import type { Command } from '../../explain/plan/command.ts';
import { explainPod } from '../../explain/plan/explain-pod.ts';
import { explainSet } from '../../explain/plan/explain-set.ts';
import type { MemberReport, Reason, Step } from '../../explain/plan/reason.ts';
import type { WriteStep } from '../../explain/written.ts';
import { isRunningReady, isTerminal, isTerminating } from '../../workload/plan/pod-state.ts';
import type { Workload } from '../cluster/workloads.ts';
import type { Advice, Tone, WaitView } from '../protocol.ts';

export interface Finding {
  /** `web-2`, `web-3…9`; empty for the workload itself. */
  readonly who: string;
  readonly reason: Reason;
}

export interface Diagnosis {
  readonly tone: Tone;
  readonly summary: string;
  readonly ready: number;
  readonly wanted: number;
  readonly findings: readonly Finding[];
  /** Of a set. */
  readonly reports: readonly MemberReport[];
}

export function diagnose(workload: Workload): Diagnosis {
  const { set, pods, facts } = workload;
  const ready = pods.filter((pod) => isRunningReady(pod) && !isTerminating(pod)).length;
  if (!set) return diagnoseOther(workload, ready);
  const { summary, waits, members } = explainSet(set, facts);
  const findings = worstFirst([
    ...waits.map((reason) => ({ who: '', reason })),
    ...members.flatMap((member) => member.waits.map((reason) => ({ who: whoOf(member), reason }))),
  ]);
  const wanted = placesOf(set).count;
  const tone = toneOf(findings, { ready, wanted });
  return { tone, summary, ready, wanted, findings, reports: members };
}

/** Of many pods that are alike, most have the same reason. */
const PODS_EXPLAINED_MAX = 20;

function diagnoseOther({ object, pods, facts }: Workload, ready: number): Diagnosis {
  const isDone =
    object.kind === 'Job'
      ? isConditionTrue((object as Job).status?.conditions, 'Complete')
      : object.kind === 'Pod' && (object as Pod).status?.phase === 'Succeeded';
  if (isDone) return { tone: 'rest', summary: 'done', ready, wanted: 0, findings: [], reports: [] };
  const living = pods.filter((pod) => !isTerminal(pod));
  const findings = worstFirst(
    (living.length > 0 ? living : pods)
      .filter((pod) => !isRunningReady(pod) || pods.length <= PODS_EXPLAINED_MAX)
      .slice(0, PODS_EXPLAINED_MAX)
      .flatMap((pod) => explainPod(pod, facts).map((reason) => ({ who: nameOf(pod), reason }))),
  );
  const wanted = wantedOf(object);
  const tone = toneOf(findings, { ready, wanted });
  return { tone, summary: `${ready} of ${wanted} ready`, ready, wanted, findings, reports: [] };
}

function wantedOf(object: Workload['object']): number {
  if (object.kind === 'Deployment') return (object as Deployment).spec?.replicas ?? 1;
  if (object.kind === 'DaemonSet') return (object as DaemonSet).status?.desiredNumberScheduled ?? 0;
  return object.kind === 'Job' ? ((object as Job).status?.active ?? 0) : 1;
}

function whoOf({ object, ordinals: { first, last } }: MemberReport): string {
  const name = object.slice(object.indexOf('/') + 1);
  return last > first ? `${name}…${last}` : name;
}

/** Who only waits for another one is not the cause. */
export const needsHand = ({ byItself, waitsFor }: Reason): boolean =>
  !byItself && waitsFor === undefined;

function worstFirst(findings: readonly Finding[]): Finding[] {
  const rank = ({ reason }: Finding) => (needsHand(reason) ? 0 : reason.waitsFor ? 2 : 1);
  return findings.toSorted((left, right) => rank(left) - rank(right));
}

function toneOf(findings: readonly Finding[], counts: { ready: number; wanted: number }): Tone {
  if (findings.some(({ reason }) => needsHand(reason))) return 'bad';
  if (findings.length > 0 || counts.ready < counts.wanted) return 'wait';
  return counts.wanted === 0 ? 'rest' : 'ok';
}

export function waitView({ who, reason }: Finding, write: WriteStep): WaitView {
  const { message, since, opensAt, waitsFor, byItself, opens } = reason;
  return {
    who,
    message,
    sinceMs: parseTime(since),
    opensAtMs: parseTime(opensAt),
    waitsFor: waitsFor?.slice(waitsFor.indexOf('/') + 1),
    byItself,
    advice: opens.map((step) => adviceOf(step, write)),
  };
}

function adviceOf(step: Step, write: WriteStep): Advice {
  const { how, commands } = write(step);
  const runnable = step.commands.map(canRun);
  return { how, commands: commands.map((text, at) => ({ text, canRun: runnable[at] === true })) };
}

const RUNNABLE = ['delete', 'patch', 'rollout', 'uncordon', 'describe', 'get', 'logs', 'mend'];

/** It needs no terminal, no file, and nothing to be filled in: that is written in capitals. */
export function canRun({ args, ordinals }: Command): boolean {
  const hasBlank = args.some((word) => /\b[A-Z]{3,}\b/.test(word));
  return ordinals === undefined && !hasBlank && RUNNABLE.includes(args[0] ?? '');
}

/** The name of the revision that members are to have. */
export const updateRevisionOf = (set: AnySet): string => set.status?.updateRevision ?? '';
