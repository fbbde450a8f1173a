// The timeline of a set's rollout: what was recorded, and what the controller is going to do.
import type { Workload } from '../cluster/workloads.ts';
import type { TimelineView, TimelineEntry } from '../protocol.ts';
import { revisionViews } from './revision-views.ts';
import { byName, remainingRollout } from './workload-view.ts';

const LANES_MAX = 24;

export function timelineView(
  workload: Workload,
  recorded: ReadonlyMap<string, readonly TimelineEntry[]>,
): TimelineView | null {
  const { set, facts } = workload;
  if (!set) return null;
  const rollout = remainingRollout(set, workload);
  const steps = rollout?.steps ?? [];
  const lastMs = (pod: string) => recorded.get(pod)?.at(-1)?.atMs ?? 0;
  const all = [...new Set([...recorded.keys(), ...steps.map(({ pod }) => pod)])];
  // Shows the most recently changed pods, highest ordinal first, which is the order of updates.
  const pods = all
    .toSorted((left, right) => lastMs(right) - lastMs(left))
    .slice(0, LANES_MAX)
    .toSorted((left, right) => byName(right, left));
  // The forecast takes running pods for ready, so it may count more than are available now.
  const least = Math.min(rollout?.leastAvailable ?? 0, set.status?.availableReplicas ?? 0);
  return {
    lanes: pods.map((pod) => ({ pod, scenes: recorded.get(pod) ?? [] })),
    more: all.length - pods.length,
    planned: steps.filter(({ pod }) => pods.includes(pod)),
    leastAvailable: steps.length > 0 ? least : undefined,
    revisions: revisionViews(set, facts),
  };
}
