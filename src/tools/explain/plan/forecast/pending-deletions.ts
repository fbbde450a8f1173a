// Finds the PVCs that a set is about to delete without a further change, for `ordinal why`.
import { nameOf } from '../../../../core/api/meta/object.ts';
import { desiredOrdinals } from '../../../../core/api/ordinal/members.ts';
import { retentionPolicy } from '../../../../core/api/ordinal/retention-policy.ts';
import { memoized } from '../../../../core/base/pure/memoize.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { holdsData } from './claim-forecast.ts';
import { simulateRollout } from './simulate-rollout.ts';

/** The dashboard asks after each event, and the planner runs for each change of each pod. */
export const QUICK_FORECAST_MEMBERS_MAX = 100;

const simulated = memoized((snapshot: Snapshot): { names?: string[] } => {
  const { set, pods } = snapshot;
  if (retentionPolicy(set).whenScaled !== 'Delete') return { names: [] };
  if (Math.max(desiredOrdinals(set).count, pods.length) > QUICK_FORECAST_MEMBERS_MAX) return {};
  const { recovered } = simulateRollout(snapshot);
  const lost = recovered?.deletions.filter(
    (deletion) => deletion.cause === 'retention' && holdsData(deletion, snapshot, recovered),
  );
  return lost ? { names: lost.map(({ claim }) => nameOf(claim)) } : {};
});

/**
 * The PVCs with data that `whenScaled: Delete` is going to delete. Undefined if that is unknown.
 */
export const pendingDeletions = (snapshot: Snapshot) => simulated(snapshot).names;
