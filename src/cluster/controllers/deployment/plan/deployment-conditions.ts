// The conditions of a Deployment. A changed condition moves to the end; an unchanged one stays in
// place.
import type { DeploymentCondition } from '../../../../core/api/generated/types.ts';
import { findCondition, removeCondition } from '../../../../core/api/meta/conditions.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';

export type Conditions = readonly DeploymentCondition[];

/** A condition without its timestamps. */
export interface ConditionFields {
  readonly type: 'Available' | 'Progressing' | 'ReplicaFailure';
  readonly status: 'True' | 'False' | 'Unknown';
  readonly reason: string;
  readonly message: string;
}

export function withCondition(
  conditions: Conditions,
  statement: ConditionFields,
  { nowMs, again = false }: { nowMs: number; /** Refreshes an equal one too. */ again?: boolean },
): Conditions {
  const now = formatTime(nowMs);
  const known = findCondition(conditions, statement.type);
  const isSame = known?.status === statement.status;
  if (isSame && known.reason === statement.reason && !again) return conditions;
  const lastTransitionTime = isSame ? known.lastTransitionTime : now;
  const next = { ...statement, lastUpdateTime: now, lastTransitionTime };
  return [...removeCondition(conditions, statement.type), next];
}
