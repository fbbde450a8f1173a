// Explains from its conditions why a HorizontalPodAutoscaler does not scale.
import type { HorizontalPodAutoscaler } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { countWithNoun } from '../../../../core/base/pure/text.ts';
import { kubectl, plainKubectl, whyCommand, objectArguments } from '../command.ts';
import { explainDeletion, explainUnobservedSpec } from './explain-controller.ts';
import type { ClusterFacts } from '../facts.ts';
import { buildExplanation, makeReason, type DerivedExplanation, type Reason } from '../reason.ts';

export function explainAutoscaler(
  scaler: HorizontalPodAutoscaler,
  facts: ClusterFacts,
): DerivedExplanation {
  const { minReplicas = 1, maxReplicas } = scaler.spec ?? {};
  const { currentReplicas = 0, conditions = [] } = scaler.status ?? {};
  const fault =
    conditions.length === 0 ? explainUnobservedSpec(scaler, facts) : explainFault(scaler);
  return buildExplanation(scaler, {
    summary: `${countWithNoun(currentReplicas, 'replica')} of ${targetText(scaler)}, from ${minReplicas} to ${maxReplicas}`,
    waits: [...explainDeletion(scaler), ...(fault ? [fault] : explainLimit(scaler))],
    works: fault === undefined,
  });
}

function targetOf(scaler: HorizontalPodAutoscaler): KubernetesObject {
  const { apiVersion = '', kind, name } = scaler.spec?.scaleTargetRef ?? { kind: '', name: '' };
  return { apiVersion, kind, metadata: { name, namespace: namespaceOf(scaler) } };
}

const targetText = (scaler: HorizontalPodAutoscaler) => objectArguments(targetOf(scaler))[0] ?? '';

function explainFault(scaler: HorizontalPodAutoscaler): Reason | undefined {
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
    return explainMetrics(scaler, active.message ?? '', since);
  return makeReason('ScalingDisabled', {
    message: `${targetText(scaler)} is scaled to 0, which disables autoscaling`,
    since,
    opens: 'scale it up:',
    commands: [kubectl('scale', targetOf(scaler), '--replicas=1')],
  });
}

function explainMetrics(
  scaler: HorizontalPodAutoscaler,
  said: string,
  since: string | undefined,
): Reason {
  const target = targetOf(scaler);
  const [, resource, container] =
    /missing request for (\w+)(?: in container ([a-z0-9-]+))?/.exec(said) ?? [];
  if (resource !== undefined) {
    const request = `--requests=${resource}=${resource === 'cpu' ? '100m' : '128Mi'}`;
    return makeReason('NoRequest', {
      message:
        `it measures ${resource} as a percentage of the request, but ` +
        `${container ? `container ${container}` : 'a container'} of ${targetText(scaler)} ` +
        'has no such request',
      since,
      opens: 'add a resource request, for example:',
      commands: [
        plainKubectl(
          'set',
          'resources',
          ...objectArguments(target),
          ...(container ? ['-c', container] : []),
          request,
        ),
      ],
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
      opens: 'no action is needed',
      byItself: true,
    }),
  ];
}
