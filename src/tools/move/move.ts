// Moves one set to another cluster. All essential state is in the clusters, so the process may be
// killed at any moment.
import { lock } from './lock.ts';
import type { FinishedMove, MoveOptions } from './move-options.ts';
import { readMoveState, type MoveRequest } from './move-state.ts';
import { Mover } from './mover.ts';
import { refusePartOfRelease } from './release-state.ts';

/**
 * Moves the set. Throws OrdinalError or StatusError. After a failure, no member is left stopped,
 * provided that the clusters are reachable.
 */
export async function move(request: MoveRequest, options: MoveOptions): Promise<FinishedMove> {
  // Obvious problems are reported before anything is written.
  await refusePartOfRelease(request, await readMoveState(request));
  const unlock = await lock(request.isBack ? request.to : request.from, request.name, options);
  try {
    return await moveLockedSet(request, options);
  } finally {
    await unlock();
  }
}

export async function moveLockedSet(request: MoveRequest, options: MoveOptions) {
  const mover = new Mover(request, options);
  try {
    return await mover.run();
  } catch (error) {
    await mover.giveUp();
    throw error;
  } finally {
    await mover.carrier.close();
  }
}
