// Waits until the workloads of an apply have rolled out, or until one of them is stuck.
import { defineBuiltinResource } from '../../core/api/define-resource.ts';
import type { DaemonSet, Deployment } from '../../core/api/generated/types.ts';
import { isConditionTrue } from '../../core/api/meta/conditions.ts';
import { isStalled } from '../../core/api/meta/kstatus.ts';
import {
  isObserved,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import { ignoring, isForbidden } from '../../core/api/meta/status-error.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { sleep, monotonicMs, type Clock } from '../../core/base/clock.ts';
import type { Client } from '../../core/client/client.ts';
import { isTransient } from '../../core/client/repeated-reads.ts';
import { verifiedRolloutState } from '../../statefulset/rollout/checked-state.ts';
import type { ExplainedKind } from '../explain/plan/explain-any.ts';
import { why } from '../explain/why.ts';
import type { Explanation, WriteStep } from '../explain/written.ts';
import type { AppliedObject } from './apply-objects.ts';
import { judgeRolloutProgress, type Troubles } from './plan/stuck.ts';
import { hasRollout, isDatabase, isSet } from './plan/workload-kinds.ts';

export interface RolloutWaitOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
  readonly writeStep: WriteStep;
  /** Gets the answer of `why` whenever a rollout has waited a while for something new. */
  readonly onCause: (explanations: readonly Explanation[]) => void;
}

export interface RolloutOutcome {
  readonly object: KubernetesObject;
  /** `held`: the pods are ready, and the spec holds the update back, as `OnDelete` does. */
  readonly is: 'complete' | 'held' | 'stuck' | 'late';
  /** The answer of `why`. Empty if the user may not list pods. */
  readonly explanations: readonly Explanation[];
}

const POLL_MS = 250;
/** `why` reads much more than the object, so it is asked less often. */
const WHY_MS = 2000;
/** Without a probe, a pod is ready as soon as it starts, even if it crashes a moment later. */
const UNPROBED_MS = 3000;

/** Resolves with the outcomes so far as soon as one rollout is stuck. Throws StatusError. */
export async function awaitRollouts(
  applied: readonly AppliedObject[],
  waiting: RolloutWaitOptions,
): Promise<RolloutOutcome[]> {
  const { clock, signal, timeoutMs } = waiting;
  const startMs = monotonicMs(clock);
  const open = new Set(
    applied.filter(({ object }) => hasRollout(object)).map((object) => follower(object, waiting)),
  );
  const outcomes: RolloutOutcome[] = [];
  while (open.size > 0 && !outcomes.some(({ is }) => is === 'stuck')) {
    await sleep(clock, POLL_MS, signal);
    signal.throwIfAborted();
    const isLate = monotonicMs(clock) - startMs >= timeoutMs;
    for (const look of open) {
      const outcome = await look(isLate).catch(ignoring((error) => !isLate && isTransient(error)));
      if (!outcome) continue;
      open.delete(look);
      outcomes.push(outcome);
    }
  }
  return outcomes;
}

/** Returns a function that looks at the rollout once, and returns its outcome if it has one. */
function follower({ object: applied, kind, outcome }: AppliedObject, waiting: RolloutWaitOptions) {
  const { client, clock, writeStep } = waiting;
  const namespace = namespaceOf(applied);
  const name = nameOf(applied);
  const resource = defineBuiltinResource(applied.apiVersion, [kind.name, applied.kind]);
  const subject = isDatabase(applied)
    ? { custom: { resource, name } }
    : { object: { kind: applied.kind as ExplainedKind, name } };
  let troubles: Troubles = new Map();
  let askedMs = monotonicMs(clock);
  const told = new Set<string>();
  const settleMs = outcome !== 'unchanged' && hasNoProbe(applied) ? UNPROBED_MS : 0;
  let completeSinceMs: number | undefined;
  return async (isLate: boolean): Promise<RolloutOutcome | undefined> => {
    const object = await client.resource(resource).get({ namespace, name });
    const phase = await phaseOf(object, waiting);
    const nowMs = monotonicMs(clock);
    completeSinceMs = phase === 'Complete' ? (completeSinceMs ?? nowMs) : undefined;
    const dueMs = (completeSinceMs ?? Infinity) + settleMs;
    const isNews = phase === 'Failed' || isLate || (askedMs < dueMs && dueMs <= nowMs);
    if (!isNews && nowMs - askedMs < WHY_MS) return undefined;
    const isOverdue = isLate || phase === 'Failed';
    const question = { clock, namespace, writeStep, isOverdue, ...subject };
    const explanations = (await why(client, question).catch(ignoring(isForbidden))) ?? [];
    askedMs = monotonicMs(clock);
    const verdict = judgeRolloutProgress(explanations, troubles, askedMs);
    troubles = verdict.troubles;
    if (phase === 'Complete' && !verdict.isFailing && (dueMs <= nowMs || isLate)) {
      return { object, is: 'complete', explanations };
    }
    if (phase === 'Failed' || verdict.isStuck) return { object, is: 'stuck', explanations };
    if (verdict.isHeld && isObserved(object) && areReady(explanations)) {
      return { object, is: 'held', explanations };
    }
    if (isLate) return { object, is: 'late', explanations };
    if (verdict.causes.some((cause) => !told.has(cause))) waiting.onCause(explanations);
    for (const cause of verdict.causes) told.add(cause);
    return undefined;
  };
}

function hasNoProbe(object: KubernetesObject): boolean {
  const { replicas, template } = (object as Deployment).spec ?? {};
  const containers = (replicas === 0 ? undefined : template?.spec?.containers) ?? [];
  return containers.some((container) => !container.readinessProbe && !container.startupProbe);
}

const areReady = (explanations: readonly Explanation[]) =>
  explanations.every(({ members }) => members.every(({ state }) => state === 'ready'));

async function phaseOf(object: KubernetesObject, waiting: RolloutWaitOptions) {
  if (isSet(object)) return (await verifiedRolloutState(waiting, object as AnySet)).phase;
  if (isStalled(object)) return 'Failed';
  return isObserved(object) && hasRolledOut(object) ? 'Complete' : 'Running';
}

function hasRolledOut(object: KubernetesObject): boolean {
  if (object.kind === 'DaemonSet') {
    const { status } = object as DaemonSet;
    const counts = [status?.updatedNumberScheduled, status?.numberAvailable];
    return counts.every((count = 0) => count === status?.desiredNumberScheduled);
  }
  const { spec, status } = object as Deployment;
  if (isDatabase(object)) return isConditionTrue(status?.conditions, 'Ready');
  const counts = [status?.replicas, status?.updatedReplicas, status?.availableReplicas];
  return counts.every((count = 0) => count === spec?.replicas);
}
