// Reports in the status and in events why a set is not reconciled: it has never had a valid spec
// (OS-101), or its sync keeps failing before there is a plan (OS-105). Its pods are left untouched.
import { setCondition } from '../../../core/api/meta/conditions.ts';
import { keyOf, splitKey } from '../../../core/api/meta/object.ts';
import type { Stall } from '../../../core/api/ordinal/accepted-spec.ts';
import type { AnySet, AnySetCondition, AnySetStatus } from '../../../core/api/ordinal/any-set.ts';
import { SYNC_FAILED } from '../../../core/api/ordinal/condition-names.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { Client } from '../../../core/client/client.ts';
import type { EventRecorder } from '../../../core/client/controller-context.ts';
import { withReadiness } from '../plan/rollout/conditions.ts';
import { newFailures } from '../plan/rollout/progress.ts';
import type { SetCaches } from '../set-caches.ts';
import { createSetEvents } from './set-events.ts';
import { writeStatus } from './write-status.ts';

interface RefusalContext {
  readonly client: Client;
  readonly clock: Clock;
  readonly caches: SetCaches;
  readonly recorder: EventRecorder;
}

export async function refuseSet(set: AnySet, stall: Stall, context: RefusalContext): Promise<void> {
  const nowMs = context.clock.now();
  const refused = notProgressing(set, stall, nowMs);
  const observedGeneration = set.metadata.generation;
  await report(set, withReadiness(set, { ...refused, observedGeneration }, { nowMs }), context);
}

/**
 * Reports a failing sync in the status. `observedGeneration` is not advanced, because the counts
 * are from an earlier sync.
 */
export async function reportFailedSync(
  set: AnySet,
  failure: string,
  context: RefusalContext,
): Promise<void> {
  const nowMs = context.clock.now();
  const status =
    set.kind === 'OrdinalSet'
      ? notProgressing(set, { reason: SYNC_FAILED, message: failure }, nowMs)
      : { replicas: 0, ...set.status };
  await report(set, withReadiness(set, status, { nowMs, failure }), context);
}

function notProgressing(
  { status }: AnySet,
  why: { reason: string; message: string },
  nowMs: number,
): AnySetStatus {
  const condition = { type: 'Progressing', status: 'False', ...why };
  const now = formatTime(nowMs);
  const conditions = [...setCondition<AnySetCondition>(status?.conditions, condition, now)];
  return { replicas: 0, ...status, conditions };
}

async function report(
  set: AnySet,
  status: AnySetStatus,
  { client, clock, caches, recorder }: RefusalContext,
): Promise<void> {
  for (const failure of newFailures(set, status)) createSetEvents(recorder, set).failed(failure);
  const { resource } = caches.informers.sets;
  const cached = () => caches.sets.get(splitKey(keyOf(set)));
  await writeStatus(set, status, { resource, client, clock, cached });
}
