// Whether a pod may stay on a node with NoExecute taints, and for how long (SS-943).
import { tolerates } from '../../../../core/api/core/node/taint.ts';
import type { Taint, Toleration } from '../../../../core/api/generated/types.ts';
import { secondsToMs } from '../../../../core/api/meta/duration.ts';

export interface EvictionInput {
  /** The NoExecute taints of the pod's node. */
  readonly taints: readonly Taint[];
  readonly tolerations: readonly Toleration[];
  /** When the pod's toleration timer started, in milliseconds; undefined if it has not. */
  readonly sinceMs: number | undefined;
  readonly nowMs: number;
}

export type EvictionPlan =
  | { readonly do: 'stay' }
  | { readonly do: 'wait'; readonly untilMs: number }
  /** `tolerated` means that a toleration has expired, rather than that there was none. */
  | { readonly do: 'evict'; readonly tolerated: boolean };

/** Selects the taints with the effect NoExecute. */
export function noExecuteTaints(taints: readonly Taint[] | undefined): Taint[] {
  return (taints ?? []).filter(({ effect }) => effect === 'NoExecute');
}

/**
 * SS-943: an untolerated taint evicts immediately. Otherwise the shortest `tolerationSeconds` of
 * the matching tolerations applies, from when the pod was first seen on the tainted node.
 */
export function planEviction(question: EvictionInput): EvictionPlan {
  const { taints, tolerations, sinceMs, nowMs } = question;
  const used = taints.map((taint) => tolerations.find((entry) => tolerates(entry, taint)));
  if (used.includes(undefined)) return { do: 'evict', tolerated: false };
  const times = used.flatMap((entry) => entry?.tolerationSeconds ?? []).map(secondsToMs);
  if (times.length === 0) return { do: 'stay' };
  const untilMs = (sinceMs ?? nowMs) + Math.max(Math.min(...times), 0);
  return untilMs <= nowMs ? { do: 'evict', tolerated: true } : { do: 'wait', untilMs };
}
