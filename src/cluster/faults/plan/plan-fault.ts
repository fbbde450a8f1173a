// Decides from an object's annotation alone whether to inject or heal a fault.
import {
  breakageState,
  NOT_RUNNING,
  refusedFaultAnnotation,
  type Breakage,
  type Breakable,
  type BreakageState,
} from '../../../core/api/ordinal/breakage.ts';
import { formatMicroTime, parseTime } from '../../../core/base/pure/time.ts';

export interface FaultPlan {
  readonly breakage: Breakage;
  readonly state: BreakageState | undefined;
  /** When the fault began; undefined if it should be healed. */
  readonly sinceMs: number | undefined;
}

/** The faults of a deleted or terminating object are healed. */
export function planFault(
  object: Breakable | undefined,
  breakage: Breakage,
  nowMs: number,
): FaultPlan {
  const state = object && breakageState(object, breakage);
  const isWanted = state?.phase === 'asked' || state?.phase === 'broken';
  const sinceMs = isWanted ? (parseTime(state.since) ?? nowMs) : undefined;
  return { breakage, state, sinceMs };
}

/** Whether the fault is active, or why it could not be injected. */
export interface FaultOutcome {
  readonly isBroken: boolean;
  readonly failure?: string;
}

/**
 * The new value of the fault annotation. Null removes the annotation, and undefined leaves it
 * unchanged.
 */
export function nextFaultAnnotation(
  { state, sinceMs }: FaultPlan,
  { isBroken, failure }: FaultOutcome,
): string | null | undefined {
  if (!state) return undefined;
  if (sinceMs === undefined) return state.phase === 'mending' ? null : undefined;
  if (failure !== undefined) return refusedFaultAnnotation(failure);
  if (isBroken) return state.phase === 'asked' ? formatMicroTime(sinceMs) : undefined;
  // No container is frozen. Refuse a new request, or clear an earlier fault whose containers have
  // since restarted.
  return state.phase === 'asked' ? refusedFaultAnnotation(NOT_RUNNING) : null;
}
