// Explains a set that has several leaders (OS-338), or none (OS-339).
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { namespaceOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { NO_LEADER } from '../../../../core/api/ordinal/condition-names.ts';
import { memberPodsOf } from '../../../../statefulset/controller/plan/observed-set.ts';
import { multipleLeadersProblem } from '../../../../statefulset/controller/plan/rollout/conditions.ts';
import { plainKubectl } from '../command.ts';
import { DATABASE_EXPLANATIONS } from '../databases/explanations.ts';
import type { ClusterFacts } from '../facts.ts';
import { makeReason, type Reason } from '../reason.ts';

export function explainLeader(set: AnySet, facts: ClusterFacts): Reason | undefined {
  const { status = { replicas: 0 } } = set;
  const rivals = multipleLeadersProblem(status, facts.nowMs);
  if (rivals) {
    return makeReason(rivals.reason, {
      message: rivals.message,
      since: status.leader?.rivalsTime,
      opens:
        'if only one member leads, correct spec.leader.selector, which matches every pod if it is empty; otherwise stop the clients, and ask the database which member has the data to keep',
    });
  }
  const { message } = findCondition(status.conditions, NO_LEADER) ?? {};
  if (message === undefined) return undefined;
  const members = status.selector ? [`--selector=${status.selector}`] : [];
  const pods = memberPodsOf(set, facts.pods);
  const [step] = DATABASE_EXPLANATIONS.flatMap(
    ({ withoutLeader }) => withoutLeader?.(set, pods) ?? [],
  );
  const { how, commands } = step ?? {
    how: 'ask the database which member leads; if one does, make spec.leader.selector match its labels:',
    commands: [plainKubectl('get', 'pods', '-n', namespaceOf(set), ...members, '--show-labels')],
  };
  return makeReason(NO_LEADER, { message, since: status.leaderlessTime, opens: how, commands });
}
