// Plans the next step of a deletion (API-901 … API-909, SS-601 … SS-614): remove the object now, or
// keep it for its grace period and finalizers.
import type { Pod } from '../../../core/api/generated/types.ts';
import { secondsToMs } from '../../../core/api/meta/duration.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { formatTime, parseTime } from '../../../core/base/pure/time.ts';
import type { DeleteOptions } from './delete-options.ts';

const ORPHAN = 'orphan';
const FOREGROUND = 'foregroundDeletion';

export type DeletionStep =
  /** Remove the object now. */
  | { readonly next: 'remove' }
  /** The object is already terminating, and the request changes nothing. */
  | { readonly next: 'wait' }
  /**
   * Store `object`, which is marked as terminating. If `thenRemove` is set, remove it afterwards.
   */
  | { readonly next: 'mark'; readonly object: KubernetesObject; readonly thenRemove: boolean };

export interface DeletionRequest {
  readonly options: DeleteOptions;
  readonly nowMs: number;
  readonly traits: DeletionTraits;
}

/** Kind-specific deletion behaviour. */
export interface DeletionTraits {
  /** The grace period in seconds. Only pods have one. */
  readonly grace: ((object: KubernetesObject, asked: number | undefined) => number) | undefined;
  /** False for events, which get no garbage collection finalizers. */
  readonly collectsGarbage: boolean;
  /** API-904: dependents are orphaned unless the caller sets a propagation policy. */
  readonly orphansByDefault: boolean;
}

/** SS-614: 0 for unscheduled and terminated pods. A negative value becomes 1. */
export function podGraceSeconds(object: KubernetesObject, asked: number | undefined): number {
  const { spec, status } = object as Pod;
  if ((spec?.nodeName ?? '') === '') return 0;
  if (status?.phase === 'Failed' || status?.phase === 'Succeeded') return 0;
  const seconds = asked ?? spec?.terminationGracePeriodSeconds ?? 0;
  return seconds < 0 ? 1 : seconds;
}

/** What to do next with `object`. */
export function planDeletion(object: KubernetesObject, request: DeletionRequest): DeletionStep {
  const { options, traits } = request;
  const graceful = traits.grace === undefined ? undefined : planGrace(object, request);
  if (graceful === 'wait') return { next: 'wait' };
  const finalizers = traits.collectsGarbage
    ? finalizersForPropagation(object, options, traits.orphansByDefault)
    : (object.metadata.finalizers ?? []);
  const held = finalizers.length > 0;
  const changed = !sameMembers(finalizers, object.metadata.finalizers ?? []);
  if (graceful === undefined && !held && !changed) return { next: 'remove' };
  const marked = withFinalizers(graceful?.object ?? object, finalizers);
  if (graceful !== undefined) {
    return { next: 'mark', object: marked, thenRemove: !held && graceful.seconds === 0 };
  }
  if (!held) return { next: 'mark', object: marked, thenRemove: true };
  return { next: 'mark', object: markDeleting(marked, request.nowMs), thenRemove: false };
}

interface Graceful {
  readonly object: KubernetesObject;
  readonly seconds: number;
}

/** API-407, API-907: computes the deletion time. Later requests can only move it earlier. */
function planGrace(
  object: KubernetesObject,
  { options, nowMs, traits }: DeletionRequest,
): Graceful | 'wait' | undefined {
  const { metadata } = object;
  const asked = options.gracePeriodSeconds;
  const current = metadata.deletionGracePeriodSeconds;
  if (metadata.deletionTimestamp !== undefined) {
    // If the grace period is 0, the server may have crashed between marking and removing the
    // object, so retry the removal.
    if (current === undefined || current === 0) return undefined;
    if (asked === undefined || asked >= current) return 'wait';
    const endMs =
      (parseTime(metadata.deletionTimestamp) ?? nowMs) -
      (secondsToMs(current) - secondsToMs(asked));
    return dying(object, { endMs, seconds: asked, generation: metadata.generation });
  }
  const seconds = traits.grace?.(object, asked) ?? 0;
  const generation = nextGeneration(metadata.generation);
  return dying(object, { endMs: nowMs + secondsToMs(seconds), seconds, generation });
}

/** The latest representable timestamp, which a grace period may exceed. */
const TIME_MS_MAX = Date.UTC(9999, 11, 31, 23, 59, 59);

function dying(
  object: KubernetesObject,
  {
    endMs,
    seconds,
    generation,
  }: {
    endMs: number;
    seconds: number;
    generation: number | undefined;
  },
): Graceful {
  const metadata = {
    ...object.metadata,
    ...(generation === undefined ? {} : { generation }),
    deletionTimestamp: formatTime(Math.max(0, Math.min(endMs, TIME_MS_MAX))),
    deletionGracePeriodSeconds: seconds,
  };
  return { object: { ...object, metadata }, seconds };
}

/**
 * API-908: marks the object as terminating with no grace period, so that only its finalizers keep
 * it.
 */
function markDeleting(object: KubernetesObject, nowMs: number): KubernetesObject {
  const { metadata } = object;
  const { deletionTimestamp, deletionGracePeriodSeconds } = metadata;
  const generation =
    deletionGracePeriodSeconds === undefined
      ? nextGeneration(metadata.generation)
      : metadata.generation;
  const dueMs = parseTime(deletionTimestamp);
  const endMs = dueMs === undefined ? nowMs : Math.min(dueMs, nowMs);
  return dying(object, { endMs, seconds: 0, generation }).object;
}

/** API-404: marking an object as terminating increments its generation, as a spec change does. */
function nextGeneration(generation: number | undefined): number | undefined {
  return generation === undefined || generation === 0 ? generation : generation + 1;
}

function withFinalizers(object: KubernetesObject, finalizers: readonly string[]): KubernetesObject {
  const { finalizers: _, ...metadata } = object.metadata;
  return {
    ...object,
    metadata: finalizers.length === 0 ? metadata : { ...metadata, finalizers: [...finalizers] },
  };
}

/**
 * API-904, SS-605: returns the object's finalizers, adjusted for the propagation policy. A policy
 * in the request overrides the object's existing finalizers, which override the default.
 */
export function finalizersForPropagation(
  object: KubernetesObject,
  options: Pick<DeleteOptions, 'orphanDependents' | 'propagationPolicy'>,
  orphansByDefault = false,
): string[] {
  const own = object.metadata.finalizers ?? [];
  const rest = own.filter((finalizer) => finalizer !== ORPHAN && finalizer !== FOREGROUND);
  const policy =
    explicitPolicy(options) ?? policyOf(own) ?? (orphansByDefault ? 'Orphan' : undefined);
  if (policy === 'Orphan') return [...rest, ORPHAN];
  return policy === 'Foreground' ? [...rest, FOREGROUND] : rest;
}

function explicitPolicy({
  orphanDependents,
  propagationPolicy,
}: Pick<DeleteOptions, 'orphanDependents' | 'propagationPolicy'>) {
  if (orphanDependents === undefined) return propagationPolicy;
  return orphanDependents ? 'Orphan' : 'Background';
}

function policyOf(finalizers: readonly string[]) {
  const first = finalizers.find((finalizer) => finalizer === ORPHAN || finalizer === FOREGROUND);
  if (first === undefined) return undefined;
  return first === ORPHAN ? 'Orphan' : 'Foreground';
}

function sameMembers(left: readonly string[], right: readonly string[]): boolean {
  return left.length === right.length && left.every((item) => right.includes(item));
}
