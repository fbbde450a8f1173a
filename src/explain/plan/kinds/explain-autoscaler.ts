// Why a HorizontalPodAutoscaler does not scale: its controller says it in conditions.
import type { HorizontalPodAutoscaler } from '../../../api/generated/types.ts';
import { findCondition } from '../../../api/meta/conditions.ts';
import { namespaceOf, type KubernetesObject } from '../../../api/meta/object.ts';
import { kubectl, kubectlWords, whyCommand, wordsFor } from '../command.ts';
import { explainDeletion, explainUnseen } from './explain-controller.ts';
import type { Facts } from '../facts.ts';
import { counted, explained, makeReason, type Explained, type Reason } from '../reason.ts';

export function explainAutoscaler(scaler: HorizontalPodAutoscaler, facts: Facts): Explained {
  const { minReplicas = 1, maxReplicas } = scaler.spec ?? {};
  const { currentReplicas = 0, conditions = [] } = scaler.status ?? {};
  const fault = conditions.length === 0 ? explainUnseen(scaler, facts) : explainFault(scaler);
  return explained(scaler, {
    summary: `${counted(currentReplicas, 'replica')} of ${targetText(scaler)}, from ${minReplicas} to ${maxReplicas}`,
    waits: [...explainDeletion(scaler), ...(fault ? [fault] : explainLimit(scaler))],
    works: fault === undefined,
  });
}

function targetOf(scaler: HorizontalPodAutoscaler): KubernetesObject {
  const { apiVersion = '', kind, name } = scaler.spec?.scaleTargetRef ?? { kind: '', name: '' };
  return { apiVersion, kind, metadata: { name, namespace: namespaceOf(scaler) } };
}

const targetText = (scaler: HorizontalPodAutoscaler) => wordsFor(targetOf(scaler))[0] ?? '';

function explainFault(scaler: HorizontalPodAutoscaler): Reason | undefined {
  const [able, active] = ['AbleToScale', 'ScalingActive'].map((type) =>
    findCondition(scaler.status?.conditions, type),
  );
  if (able?.status === 'False') {
    const isMissing = /not found|could not find|no matches/.test(able.message ?? '');
    return makeReason(isMissing ? 'TargetMissing' : 'CannotScale', {
      message: isMissing
        ? `it is to scale ${targetText(scaler)}, which is not there`
        : `it can't scale ${targetText(scaler)}: ${able.message}`,
      since: able.lastTransitionTime,
      opens: 'a scaleTargetRef that names what is there, and has replicas:',
      commands: [kubectl('edit', scaler)],
    });
  }
  if (active?.status !== 'False') return undefined;
  const since = active.lastTransitionTime;
  if (active.reason !== 'ScalingDisabled')
    return explainMetrics(scaler, active.message ?? '', since);
  return makeReason('ScalingDisabled', {
    message: `${targetText(scaler)} is scaled to 0, and from there it does not scale`,
    since,
    opens: 'give it a pod:',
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
      message: `it measures ${resource} as a share of what is requested, and ${container ? `container ${container}` : 'a container'} of ${targetText(scaler)} requests none`,
      since,
      opens: 'a request, such as:',
      commands: [
        kubectlWords(
          'set',
          'resources',
          ...wordsFor(target),
          ...(container ? ['-c', container] : []),
          request,
        ),
      ],
    });
  }
  const cause = said.replace(/^the HPA was unable to compute the replica count: /, '');
  const isOfPods = /no metrics returned|did not receive metrics|no pods returned/.test(cause);
  return makeReason('NoMetrics', {
    message: `it has no figures to scale by: ${cause}`,
    since,
    opens: isOfPods
      ? 'pods that are ready, and have run for a minute:'
      : 'a server of these metrics (metrics-server for CPU and memory); those that there are:',
    commands: [isOfPods ? whyCommand(target) : kubectlWords('get', 'apiservices')],
  });
}

function explainLimit(scaler: HorizontalPodAutoscaler): Reason[] {
  const { conditions, currentReplicas = 0, desiredReplicas = 0 } = scaler.status ?? {};
  const limited = findCondition(conditions, 'ScalingLimited');
  if (limited?.status === 'True' && limited.reason === 'TooManyReplicas') {
    return [
      makeReason('AtMaximum', {
        message: `the load asks for more than its maxReplicas of ${scaler.spec?.maxReplicas}`,
        since: limited.lastTransitionTime,
        opens: 'a higher maximum, or less load:',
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
        ? `fewer would do; it scales down when that has been so for ${seconds} s`
        : `it scales from ${currentReplicas} to ${desiredReplicas}`,
      opens: 'time',
      byItself: true,
    }),
  ];
}
