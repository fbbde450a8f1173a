// Records which member leads, for the timeline and for the faults that aim at a role.
import { sleep, monotonicMs, systemClock } from '../../../core/base/clock.ts';
import { isReplicated } from '../plan/layout.ts';
import { lastRolesOf } from '../plan/run-state.ts';
import type { Workload } from '../workload/workload.ts';
import type { Run } from './run.ts';

const ROLES_MS = 700;
/**
 * The interval between polls while nothing changes. Each poll logs in to every member, which can
 * cost the members more CPU than the writes do.
 */
const QUIET_ROLES_MS = 5000;

export async function readRoles(run: Run, workload: Workload): Promise<void> {
  const { name: database } = workload.database;
  if (
    !run.setting.layout.databases.some((layout) => layout.name === database && isReplicated(layout))
  )
    return;
  const roles = await workload.roles().catch(() => undefined);
  if (!roles || JSON.stringify(roles) === JSON.stringify(lastRolesOf(run, database))) return;
  run.record({ kind: 'roles', database, roles });
}

/** Polls soon after a step, a change of a member, or the start or end of a downtime. */
export async function followRoles(run: Run, workload: Workload, signal: AbortSignal) {
  // With overlapping faults, the roles must always be current, because such faults choose their
  // members at any moment and not only after a recovery.
  const isAlwaysNeeded = run.setting.schedule.some((step) => 'atMs' in step);
  const situation = () => {
    const last = run.events.findLastIndex(({ kind }) => kind === 'step' || kind === 'member');
    return `${last} ${workload.writes.at(-1)?.outcome === 'acknowledged'}`;
  };
  let seen = situation();
  let seenMs = monotonicMs(systemClock);
  for (;;) {
    await sleep(systemClock, ROLES_MS, signal);
    if (signal.aborted) return;
    const current = situation();
    const nowMs = monotonicMs(systemClock);
    if (!isAlwaysNeeded && current === seen && nowMs - seenMs < QUIET_ROLES_MS) continue;
    seen = current;
    seenMs = nowMs;
    await readRoles(run, workload);
  }
}
