// The quorum of a set as disruption budgets of its clusters (OS-709). Each server grants evictions
// by itself, so a member that can be spared is given to one of them only.

/** With fewer to spare than there are clusters they take turns; a drain tries for longer. */
const TURN_MS = 20_000;

export interface Spares {
  /** Of all clusters together. */
  readonly minAvailable: number;
  /** How many members are ready, by the clusters that answer. */
  readonly ready: ReadonlyMap<string, number>;
  /** The cluster in which the controller is about to take a member down. */
  readonly first: string | undefined;
  readonly nowMs: number;
}

/** What the budget of each cluster is to ask for. */
export function floorsOf({ minAvailable, ready, first, nowMs }: Spares): Map<string, number> {
  let spare = [...ready.values()].reduce((sum, count) => sum + count, 0) - minAvailable;
  // Who gets ready next must not go at once, wherever that is.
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
