// Explains from its conditions why a HorizontalPodAutoscaler does not scale.
import type { HorizontalPodAutoscaler } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { countWithNoun } from '../../../../core/base/pure/text.ts';
import { kubectl, plainKubectl, whyCommand, objectArguments } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import { withoutDirectChange } from '../helm-remedies.ts';
import { buildExplanation, makeReason, type DerivedExplanation, type Reason } from '../reason.ts';
import { explainDeletion, explainUnobservedSpec } from './explain-controller.ts';
import { explainWorkloadMove } from './explain-moved-workload.ts';

export function explainAutoscaler(
  scaler: HorizontalPodAutoscaler,
  facts: ClusterFacts,
): DerivedExplanation {
  const { minReplicas = 1, maxReplicas } = scaler.spec ?? {};
  const { currentReplicas = 0, conditions = [] } = scaler.status ?? {};
  const target = liveTargetOf(scaler, facts) ?? targetOf(scaler);
  const fault =
    conditions.length === 0 ? explainUnobservedSpec(scaler, facts) : explainFault(scaler, target);
  return buildExplanation(scaler, {
    summary: `${countWithNoun(currentReplicas, 'replica')} of ${targetText(scaler)}, from ${minReplicas} to ${maxReplicas}`,
    waits: [
      ...explainDeletion(scaler),
      ...(fault ? [fault] : (explainBlockedSet(target) ?? explainLimit(scaler))),
    ],
    works: fault === undefined,
  });
}

function targetOf(scaler: HorizontalPodAutoscaler): KubernetesObject {
  const { apiVersion = '', kind, name } = scaler.spec?.scaleTargetRef ?? { kind: '', name: '' };
  return { apiVersion, kind, metadata: { name, namespace: namespaceOf(scaler) } };
}

const targetText = (scaler: HorizontalPodAutoscaler) => objectArguments(targetOf(scaler))[0] ?? '';

function liveTargetOf(
  scaler: HorizontalPodAutoscaler,
  { sets = [], deployments = [] }: ClusterFacts,
) {
  const { kind, name } = scaler.spec?.scaleTargetRef ?? {};
  return [...sets, ...deployments].find(
    (workload) => workload.kind === kind && nameOf(workload) === name,
  );
}

function editStep(target: KubernetesObject, edit: string) {
  const { how, commands } = withoutDirectChange(target, {
    how: edit,
    commands: [kubectl('edit', target)],
  });
  return { opens: how, commands };
}

function explainFault(
  scaler: HorizontalPodAutoscaler,
  target: KubernetesObject,
): Reason | undefined {
  const [able, active] = ['AbleToScale', 'ScalingActive'].map((type) =>
    findCondition(scaler.status?.conditions, type),
  );
  if (able?.status === 'False') {
    const isMissing = /not found|could not find|no matches/.test(able.message ?? '');
    return makeReason(isMissing ? 'TargetMissing' : 'CannotScale', {
      message: isMissing
        ? `its scale target ${targetText(scaler)} does not exist`
        : `it cannot scale ${targetText(scaler)}: ${able.message}`,
      since: able.lastTransitionTime,
      opens: 'set scaleTargetRef to an existing object that can be scaled:',
      commands: [kubectl('edit', scaler)],
    });
  }
  if (active?.status !== 'False') return undefined;
  const since = active.lastTransitionTime;
  if (active.reason !== 'ScalingDisabled')
    return explainMetrics(target, active.message ?? '', since);
  const move = explainWorkloadMove(target);
  if (move) return { ...move, message: `for ${targetText(scaler)}, ${move.message}` };
  return makeReason('ScalingDisabled', {
    message: `${targetText(scaler)} is scaled to 0, which disables autoscaling`,
    since,
    opens: 'scale it up:',
    commands: [kubectl('scale', targetOf(scaler), '--replicas=1')],
  });
}

function explainMetrics(target: KubernetesObject, said: string, since: string | undefined): Reason {
  const [, resource, container] =
    /missing request for (\w+)(?: in container ([a-z0-9-]+))?/.exec(said) ?? [];
  if (resource !== undefined) {
    return makeReason('NoRequest', {
      message:
        `it measures ${resource} as a percentage of the request, but ` +
        `${container ? `container ${container}` : 'a container'} of ${objectArguments(target)[0]} ` +
        'has no such request',
      since,
      ...editStep(
        target,
        `add resources.requests.${resource} to that container, such as ${resource === 'cpu' ? '100m' : '128Mi'}:`,
      ),
    });
  }
  const cause = said.replace(/^the HPA was unable to compute the replica count: /, '');
  const isOfPods = /no metrics returned|did not receive metrics|no pods returned/.test(cause);
  return makeReason('NoMetrics', {
    message: `it has no metrics to scale on: ${cause}`,
    since,
    opens: isOfPods
      ? 'the pods must be ready and have run for a minute; check them:'
      : 'install a provider of these metrics (metrics-server for ' +
        'CPU and memory); list the installed ones:',
    commands: [isOfPods ? whyCommand(target) : plainKubectl('get', 'apiservices')],
  });
}

/** More replicas add no pod to a set that waits for an unready member. */
function explainBlockedSet(set: AnySet): Reason[] | undefined {
  const { replicas = 0, readyReplicas = 0 } = set.status ?? {};
  const wanted = set.spec?.replicas ?? 0;
  if (
    set.spec?.podManagementPolicy !== 'OrderedReady' ||
    replicas >= wanted ||
    readyReplicas >= replicas
  )
    return undefined;
  return [
    makeReason('TargetWaitsForMember', {
      message: `${objectArguments(set)[0]} has ${replicas} of ${wanted} pods, and adds the next one only when all are ready`,
      opens:
        'with podManagementPolicy: Parallel, a set does not wait for that; see why its member is not ready:',
      commands: [whyCommand(set)],
    }),
  ];
}

function explainLimit(scaler: HorizontalPodAutoscaler): Reason[] {
  const { conditions, currentReplicas = 0, desiredReplicas = 0 } = scaler.status ?? {};
  const limited = findCondition(conditions, 'ScalingLimited');
  if (limited?.status === 'True' && limited.reason === 'TooManyReplicas') {
    return [
      makeReason('AtMaximum', {
        message: `the load requires more than its maxReplicas of ${scaler.spec?.maxReplicas}`,
        since: limited.lastTransitionTime,
        opens: 'raise maxReplicas, or reduce the load:',
        commands: [kubectl('edit', scaler)],
      }),
    ];
  }
  const isHeld = findCondition(conditions, 'AbleToScale')?.reason === 'ScaleDownStabilized';
  if (!isHeld && currentReplicas === desiredReplicas) return [];
  const seconds = scaler.spec?.behavior?.scaleDown?.stabilizationWindowSeconds ?? 300;
  return [
    makeReason(isHeld ? 'ScaleDownStabilized' : 'Scaling', {
      message: isHeld
        ? 'fewer replicas would be enough; it scales down after a ' +
          `stabilization window of ${seconds} s`
        : `it is scaling from ${currentReplicas} to ${desiredReplicas}`,
      byItself: true,
    }),
  ];
}
