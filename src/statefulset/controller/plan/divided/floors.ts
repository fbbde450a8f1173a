// Splits a set's quorum into one PDB per cluster (OS-709). Each API server grants evictions
// independently, so each allowed disruption is given to only one cluster.

/**
 * The length of a cluster's turn. Clusters take turns when there are fewer allowed disruptions than
 * clusters. A drain keeps retrying for longer than one turn.
 */
const TURN_MS = 20_000;

export interface QuorumSplitInput {
  /** The quorum across all clusters. */
  readonly minAvailable: number;
  /** The number of ready members in each reachable cluster. */
  readonly ready: ReadonlyMap<string, number>;
  /** The cluster in which the controller is about to take a member down. */
  readonly first: string | undefined;
  readonly nowMs: number;
}

/**
 * The `minAvailable` of each cluster's PDB.
 *
 * For example, five members have a quorum of 3, and east and west each have 2 that are ready. One
 * disruption is allowed. If both PDBs had `minAvailable: 1`, two concurrent drains would each evict
 * a member, and leave 2. So east gets 1 and west gets 2, and 20 seconds later they swap.
 *
 * With one ready member in each, the set is one short, and both PDBs get 2. If they got 1, the
 * member that restores the quorum could be evicted as soon as it is ready.
 */
export function minAvailableByCluster({
  minAvailable,
  ready,
  first,
  nowMs,
}: QuorumSplitInput): Map<string, number> {
  let spare = [...ready.values()].reduce((sum, count) => sum + count, 0) - minAvailable;
  // No disruption is allowed. Add the shortfall to every PDB, so that the next member to become
  // ready cannot be evicted at once.
  if (spare <= 0) return new Map([...ready].map(([context, count]) => [context, count - spare]));
  const floors = new Map(ready);
  const turns = [...ready].flatMap(([context, count]) => (count > 0 ? [context] : [])).toSorted();
  const byTime = spare < turns.length ? Math.floor(nowMs / TURN_MS) : 0;
  const start = first === undefined ? byTime : Math.max(turns.indexOf(first), 0);
  for (let at = start; spare > 0; at++) {
    const context = turns[at % turns.length] as string;
    const floor = floors.get(context) ?? 0;
    if (floor === 0) continue;
    floors.set(context, floor - 1);
    spare--;
  }
  return floors;
}
