// The context of one sync of a multi-cluster set, and the write of its local status.
import { findCondition, setCondition } from '../../../core/api/meta/conditions.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import {
  type AnySet,
  type AnySetCondition,
  type AnySetStatus,
  ordinalSets,
} from '../../../core/api/ordinal/any-set.ts';
import { MEMBER_NAMES_MISSING_CONDITION } from '../../../core/api/ordinal/condition-names.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import { reportOnAllBudgets, type ClusterObservation } from '../plan/divided/observation.ts';
import { CLUSTERS_READY, withClusterReports } from '../plan/divided/report.ts';
import { withReadiness } from '../plan/rollout/conditions.ts';
import { newFailures } from '../plan/rollout/progress.ts';
import { createSetEvents } from '../status/set-events.ts';
import { withStatusOnly } from '../status/write-status.ts';
import type { DividedContext, DividedSetState } from './divided-set-state.ts';

export interface DividedSync {
  readonly observation: ClusterObservation;
  readonly engine: DividedContext;
  readonly memory: DividedSetState;
}

/** The local set as stored, without defaults. */
export const storedSet = ({ seen, self, set }: ClusterObservation): AnySet =>
  seen.get(self)?.set ?? set;

/**
 * Writes the status only if the set is unchanged since it was read, and never retries, because the
 * status records which cluster makes the decisions. `troubles` has the errors by cluster.
 */
export async function reportStatus(
  sync: DividedSync,
  given: AnySetStatus | undefined,
  troubles?: ReadonlyMap<string, string>,
): Promise<void> {
  const { observation, engine, memory } = sync;
  const { set, self } = observation;
  const reported = withClusterReports(
    withOwnNames({ replicas: 0, ...given }, sync),
    observation,
    troubles,
  );
  const status = withReadiness(set, reported, {
    nowMs: observation.nowMs,
    failure: memory.failure,
    budgets: { report: reportOnAllBudgets(observation) },
  });
  if (jsonEqual(status, set.status)) return;
  await engine.client
    .resource(ordinalSets)
    .updateStatus(withStatusOnly(storedSet(observation), status));
  const decides = (status.division?.home ?? self) === self;
  const events = createSetEvents(engine.recorder, set);
  if (decides) for (const failure of newFailures(set, status)) events.failed(failure);
  const [before, now] = [set.status, status].map((setStatus) =>
    findCondition(setStatus?.conditions, CLUSTERS_READY),
  );
  const { reason = '', message = '' } = now ?? {};
  if (reason === before?.reason || reason === 'NoHome') return;
  engine.recorder.event(set, now?.status === 'True' ? 'Normal' : 'Warning', { reason, message });
}

/** A copy mirrors the conditions of the home, but each cluster has its own DNS. */
function withOwnNames(status: AnySetStatus, { observation, memory }: DividedSync): AnySetStatus {
  const before = (observation.set.status?.conditions ?? []).filter(
    ({ type }) => type === MEMBER_NAMES_MISSING_CONDITION,
  );
  const { obstacle } = memory.names ?? {};
  const missing = obstacle && { type: MEMBER_NAMES_MISSING_CONDITION, status: 'True', ...obstacle };
  const own = missing
    ? setCondition<AnySetCondition>(before, missing, formatTime(observation.nowMs))
    : [];
  const others = (status.conditions ?? []).filter(
    ({ type }) => type !== MEMBER_NAMES_MISSING_CONDITION,
  );
  return { ...status, conditions: [...others, ...(memory.names ? own : before)] };
}
