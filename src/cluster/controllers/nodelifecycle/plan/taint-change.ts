// Derives a node's taints from its conditions.
import { isSameTaint, TAINT } from '../../../../core/api/core/node/taint.ts';
import type { Node, Taint } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';

export interface TaintChange {
  readonly add: readonly Taint[];
  readonly remove: readonly Taint[];
}

/** The taint for each condition type and status. */
const CONDITION_TAINTS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  Ready: { False: TAINT.notReady, Unknown: TAINT.unreachable },
  MemoryPressure: { True: TAINT.memoryPressure },
  DiskPressure: { True: TAINT.diskPressure },
  NetworkUnavailable: { True: TAINT.networkUnavailable },
  PIDPressure: { True: TAINT.pidPressure },
};

/** The NoSchedule taints that this controller manages. */
const OURS: ReadonlySet<string> = new Set([
  TAINT.unschedulable,
  ...Object.values(CONDITION_TAINTS).flatMap((taints) => Object.values(taints)),
]);

const NOT_READY: Taint = { key: TAINT.notReady, effect: 'NoExecute' };
const UNREACHABLE: Taint = { key: TAINT.unreachable, effect: 'NoExecute' };

/**
 * SS-941: derives the NoSchedule taints from the node's conditions and `spec.unschedulable`. A node
 * keeps its initial taint until its kubelet first reports a status. Upstream removes the taint
 * earlier, which causes conflicts with that first status write.
 */
export function planNoSchedule(node: Node): TaintChange {
  const hasReported = findCondition(node.status?.conditions, 'Ready') !== undefined;
  const keys = (node.status?.conditions ?? []).map(
    ({ type, status }) => CONDITION_TAINTS[type]?.[status],
  );
  if (node.spec?.unschedulable === true) keys.push(TAINT.unschedulable);
  const wanted = keys
    .filter((key) => key !== undefined)
    .map((key): Taint => ({ key, effect: 'NoSchedule' }));
  const present = (node.spec?.taints ?? []).filter(
    ({ key, effect }) =>
      effect === 'NoSchedule' && OURS.has(key) && (hasReported || key !== TAINT.notReady),
  );
  return { add: without(wanted, present), remove: without(present, wanted) };
}

/**
 * SS-941: plans a node's NoExecute taint: `not-ready` if Ready is False, `unreachable` if it is
 * Unknown, and otherwise none.
 */
export function planNoExecute(node: Node): TaintChange {
  const status = findCondition(node.status?.conditions, 'Ready')?.status;
  const wanted = { False: [NOT_READY], Unknown: [UNREACHABLE] }[status ?? ''] ?? [];
  const present = (node.spec?.taints ?? []).filter(
    (taint) => isSameTaint(taint, NOT_READY) || isSameTaint(taint, UNREACHABLE),
  );
  return { add: without(wanted, present), remove: without(present, wanted) };
}

/** Removes the not-ready and unreachable NoExecute taints. */
export const REMOVE_NO_EXECUTE_TAINTS: TaintChange = { add: [], remove: [NOT_READY, UNREACHABLE] };

/** Whether the node has the not-ready or unreachable NoExecute taint. */
export function hasNoExecute(node: Node): boolean {
  const taints = node.spec?.taints ?? [];
  return REMOVE_NO_EXECUTE_TAINTS.remove.some((ours) =>
    taints.some((taint) => isSameTaint(taint, ours)),
  );
}

/**
 * Returns the node's taints with the change applied, or undefined if they would not change. `now`
 * is an RFC 3339 time.
 */
export function changedTaints(
  { spec }: Node,
  { add, remove }: TaintChange,
  now: string,
): Taint[] | undefined {
  const taints = spec?.taints ?? [];
  const missing = without(add, taints);
  const kept = without(taints, remove);
  if (missing.length === 0 && kept.length === taints.length) return undefined;
  return [...kept, ...missing.map((taint) => ({ ...taint, timeAdded: now }))];
}

function without(taints: readonly Taint[], others: readonly Taint[]): Taint[] {
  return taints.filter((taint) => !others.some((other) => isSameTaint(taint, other)));
}
