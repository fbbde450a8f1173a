// Finds out whether the members could start in the target cluster. A running pod may hold the last
// copy of a deleted Secret, and could start in neither cluster once the move has stopped it.
import type { ConfigMap, Pod } from '../../../core/api/generated/types.ts';
import {
  isControlledBy,
  isTerminating,
  nameOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { runningOrdinalsOf } from '../../../core/api/ordinal/members.ts';
import { isOutdatedPlaceholder } from '../../../core/api/ordinal/move-record.ts';
import { ordinalOf } from '../../../core/api/ordinal/pod-identity.ts';
import { memberOf, type MemberBlueprint } from '../../../core/volume-copy/plan/member.ts';
import { configLacksOf } from '../../stops/plan/next-pod.ts';
import { isIssuedByCluster } from './configs.ts';
import type { MoveSettings, Obstacle, PreMoveState } from './pre-move-state.ts';
import type { SideView } from './view.ts';

/**
 * Whether the move uses the set that the target cluster has, instead of recreating it. A manifest
 * that was applied there since the last move may have changed its template.
 */
export const keepsTargetSet = (there: AnySet, set: AnySet) =>
  !isTerminating(there) &&
  !isOutdatedPlaceholder(there, set) &&
  runningOrdinalsOf(there).length === 0;

const runs = ({ status }: Pod) =>
  status?.phase === 'Running' && !status.containerStatuses?.every(({ state }) => !state?.running);

/** The members that run now, each with the template that it gets in the target cluster. */
export function arrivingMembers(
  { set, pods }: SideView,
  there: AnySet | undefined,
): MemberBlueprint[] {
  const next = there && keepsTargetSet(there, set) ? there : set;
  return pods
    .filter((pod) => isControlledBy(pod, set) && runs(pod))
    .map((pod) => memberOf(next, ordinalOf(pod)));
}

/**
 * A move creates the objects that the target lacks, and changes none that it has. What a cluster
 * issues itself gets no entry, because it may appear only with the namespace.
 */
export function configsAfterMove(
  present: ReadonlyMap<string, ConfigMap | null>,
  brought: readonly KubernetesObject[],
): Map<string, ConfigMap | null> {
  const configs = new Map<string, ConfigMap | null>();
  for (const [key, there] of present) {
    const [kind = '', name = ''] = key.split('/');
    const config = there ?? brought.find((one) => one.kind === kind && nameOf(one) === name);
    if (isIssuedByCluster(config ?? { apiVersion: 'v1', kind, metadata: { name } })) continue;
    configs.set(key, config ?? null);
  }
  return configs;
}

export function startObstacle(
  { source, target }: PreMoveState,
  { isReversal, isResumed }: MoveSettings,
): Obstacle | undefined {
  if (isReversal || isResumed) return undefined;
  for (const { name, template } of arrivingMembers(source, target.set)) {
    const lacks = new Set(configLacksOf(template.spec, target.configs).map((one) => one.message));
    if (lacks.size === 0) continue;
    return {
      message: `${name} could not start in ${target.name}: ${[...lacks].join('; ')}`,
      action:
        'restart no pod until you have added what is missing, with the values that the running ' +
        `pods still use; a move copies only the objects that ${target.name} does not have yet`,
    };
  }
  return undefined;
}
