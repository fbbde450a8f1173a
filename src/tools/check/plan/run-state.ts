// Derives a run's current state from its events. Faults share no other state.
import { eventsOf, faultStepsOf, type RecordedEvents } from './history.ts';
import type { Role } from './traffic.ts';

/** The last fault, as a clause that can follow "after". */
export const lastFaultOf = (run: RecordedEvents): string =>
  faultStepsOf(run).at(-1)?.after ?? 'the last fault';

export const lastRolesOf = (
  run: RecordedEvents,
  database: string,
): Readonly<Record<string, Role>> =>
  eventsOf(run, 'roles').findLast((event) => event.database === database)?.roles ?? {};

export const areWritesStopped = (run: RecordedEvents): boolean =>
  eventsOf(run, 'writes-stopped').length > 0;

export const areWritesOverdue = (run: RecordedEvents): boolean =>
  eventsOf(run, 'writes-overdue').length > 0;

/** The last snapshot of each PVC. */
export const lastSnapshotsOf = (run: RecordedEvents): ReadonlyMap<string, string> =>
  new Map(Object.entries(eventsOf(run, 'snapshots').at(-1)?.byClaim ?? {}));

/** The member whose file was damaged since the last recovery. */
export function damagedMemberOf({ events }: RecordedEvents): string | undefined {
  const last = events.findLast(({ kind }) => kind === 'damaged' || kind === 'recovery');
  return last?.kind === 'damaged' ? last.member : undefined;
}

/** Whether the member led its database at the time. */
export function wasLeader(run: RecordedEvents, member: string, atMs: number): boolean {
  const known = eventsOf(run, 'roles').filter(
    (event) => event.atMs <= atMs && member in event.roles,
  );
  return known.at(-1)?.roles[member] === 'leader';
}
