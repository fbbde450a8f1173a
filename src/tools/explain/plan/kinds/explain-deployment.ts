// Why a Deployment does not have all its pods ready and of its newest template.
import type { Deployment } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { isTerminating } from '../../../../core/api/meta/object.ts';
import { countWithNoun } from '../../../../core/base/pure/text.ts';
import { isRunningReady, isTerminal } from '../../../../core/workload/plan/pod-state.ts';
import { plainKubectl, objectArguments } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import { explainPods, podsOf } from '../pods/owned-pods.ts';
import { buildExplanation, makeReason, type DerivedExplanation, type Reason } from '../reason.ts';
import { explainRefusal } from '../sets/explain-creation.ts';
import { notesOnDataOutside } from '../volumes/data-outside.ts';
import {
  explainDeletion,
  explainUnobservedSpec,
  explainPodsToBeCreated,
} from './explain-controller.ts';
import { explainStoppedByMove, explainWorkloadMove } from './explain-moved-workload.ts';

export function explainDeployment(deployment: Deployment, facts: ClusterFacts): DerivedExplanation {
  const stopped = explainStoppedByMove(deployment);
  if (stopped) return stopped;
  const { metadata, spec, status = {} } = deployment;
  const wanted = spec?.replicas ?? 1;
  // Evicted pods remain only for inspection, and have been replaced.
  const pods = podsOf(deployment, facts).filter((pod) => !isTerminal(pod) || isTerminating(pod));
  const staying = pods.filter((pod) => !isTerminating(pod));
  const ready = staying.filter(isRunningReady).length;
  const { updatedReplicas: updated = 0, replicas = 0, observedGeneration = 0 } = status;
  const isSeen = observedGeneration >= (metadata.generation ?? 0);
  const causes = [
    ...explainDeletion(deployment),
    ...(isSeen ? [] : [explainUnobservedSpec(deployment, facts)]),
    ...explainReplicaFailure(deployment),
    ...explainPods(pods, facts),
  ];
  const waits = [...causes, ...explainRollout(deployment, causes)];
  if (waits.length === 0 && staying.length < wanted) {
    waits.push(explainPodsToBeCreated(deployment, wanted - staying.length));
  }
  return buildExplanation(deployment, {
    summary: `${ready} of ${wanted} ready${updated < replicas ? `, ${updated} of ${wanted} updated` : ''}`,
    waits: [explainWorkloadMove(deployment) ?? [], waits].flat(),
    works: ready > 0 || wanted === 0,
    notes: notesOnDataOutside(pods, facts),
  });
}

function explainReplicaFailure(deployment: Deployment): Reason[] {
  const failure = findCondition(deployment.status?.conditions, 'ReplicaFailure');
  if (failure?.status !== 'True') return [];
  return [explainRefusal(deployment, failure.message ?? '', failure.lastTransitionTime)];
}

function explainRollout(deployment: Deployment, causes: readonly Reason[]): Reason[] {
  const { spec, status = {} } = deployment;
  const { updatedReplicas = 0, replicas = 0, conditions } = status;
  const old = replicas - updatedReplicas;
  const rollout = (verb: string) => [plainKubectl('rollout', verb, ...objectArguments(deployment))];
  if (spec?.paused === true && (old > 0 || replicas < (spec.replicas ?? 1))) {
    const message = 'the rollout is paused, so no pod gets the new template';
    return [
      makeReason('Paused', { message, opens: 'resume the rollout:', commands: rollout('resume') }),
    ];
  }
  if (old <= 0) return [];
  const progress = findCondition(conditions, 'Progressing');
  const isOverdue = progress?.reason === 'ProgressDeadlineExceeded';
  const left = `${countWithNoun(old, 'pod')} of an old template ${old === 1 ? 'stays' : 'stay'}`;
  if (!isOverdue && causes.every(({ byItself }) => byItself)) {
    const message = `${left} until new ones are ready`;
    return [
      makeReason('RollingOut', {
        message,
        opens: 'wait for the rollout to continue',
        byItself: true,
      }),
    ];
  }
  const overdue = isOverdue ? ` for more than ${spec?.progressDeadlineSeconds} s` : '';
  return [
    makeReason('RolloutStuck', {
      message: `the rollout has made no progress${overdue}: ${left} until new ones are ready`,
      since: progress?.lastUpdateTime,
      opens: 'fix the template, or roll back:',
      commands: rollout('undo'),
    }),
  ];
}
