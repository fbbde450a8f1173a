// Explains why a set's next pod does not exist: the API server rejects it, or the controller does
// not create it.
import { nameLengthFault, SET_NAME_LENGTH_MAX } from '../../../../core/api/apps/set-name-length.ts';
import type {
  OwnerReference,
  PersistentVolumeClaim,
  Pod,
} from '../../../../core/api/generated/types.ts';
import {
  controllerOf,
  isObserved,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { hasMovedGate } from '../../../../core/api/ordinal/move-record.ts';
import { chargeQuota } from '../../../../core/api/quota/charge-quota.ts';
import { claimEvaluator } from '../../../../core/api/quota/claim-evaluator.ts';
import { podEvaluator } from '../../../../core/api/quota/pod-evaluator.ts';
import type { QuotaEvaluator } from '../../../../core/api/quota/quota-evaluator.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { kubectl, plainKubectl, safeNameArgument } from '../command.ts';
import { eventTime, newestEvent, type ClusterFacts } from '../facts.ts';
import { makeReason, type Reason } from '../reason.ts';
import { explainSilentController } from './controller-silence.ts';
import { explainRival } from './explain-rival.ts';

/** What the controller would create now. */
export interface PodAndClaimsToCreate {
  readonly pod: Pod;
  readonly claims: readonly PersistentVolumeClaim[];
}

export function explainCreation(
  snapshot: Snapshot,
  creation: PodAndClaimsToCreate,
  facts: ClusterFacts,
): Reason {
  const { set } = snapshot;
  const quota = explainQuota(creation, facts);
  if (quota) return quota;
  const podName = nameOf(creation.pod);
  const other = facts.pods.find((pod) => nameOf(pod) === podName);
  const owner = other && controllerOf(other);
  if (owner) {
    const isOfRival = owner.kind === 'StatefulSet' && owner.name === nameOf(set);
    return (isOfRival && explainRival(set, facts)) || explainCollision(set, owner);
  }
  if (other && hasMovedGate(other.spec)) {
    return makeReason('Moved', {
      message: 'a move has stopped this member, and a placeholder pod keeps it from starting here',
      opens: 'do not delete that pod, or the member may run in both clusters',
    });
  }
  if (other) {
    return makeReason('NameTaken', {
      message: 'a pod with this name already exists and does not belong to the set',
      opens: 'delete that pod:',
      commands: [kubectl('delete', other)],
    });
  }
  const names = [podName, ...creation.claims.map(nameOf)];
  const isAbout = (message = '') =>
    message.split(/[^a-z0-9.-]+/).some((part) => names.includes(part));
  const event = newestEvent(
    facts,
    set,
    ({ reason, message }) => /^(Failed|Successful)Create$/.test(reason ?? '') && isAbout(message),
  );
  if (event?.reason === 'FailedCreate') {
    return explainRefusal(set, event.message ?? '', event.firstTimestamp ?? eventTime(event));
  }
  // Events are rate-limited and expire, but an OrdinalSet also has the failure in a condition.
  const failed = set.status?.conditions?.find(
    (condition) => condition.reason === 'SyncFailed' && isAbout(condition.message),
  );
  if (failed)
    return explainRefusal(set, failed.message ?? '', failed.lastTransitionTime ?? undefined);
  return (isObserved(set) ? explainSilentController(snapshot) : undefined) ?? aboutToCome(set);
}

/**
 * Explains that another owner has the pod's name. Deleting the pod is not suggested, because that
 * would only disrupt the other owner, which would recreate it.
 */
function explainCollision(set: AnySet, { kind, name }: OwnerReference): Reason {
  return makeReason('NameTaken', {
    message: `the pod with this name belongs to ${kind.toLowerCase()}/${name}`,
    opens: `two objects want this pod, so delete one. This command deletes the ${set.kind} and keeps all pods and PVCs:`,
    commands: [kubectl('delete', set, '--cascade=orphan')],
  });
}

/** Returns a reason if a ResourceQuota would currently reject the pod or one of its PVCs. */
function explainQuota(
  { pod, claims }: PodAndClaimsToCreate,
  facts: ClusterFacts,
): Reason | undefined {
  const { quotas = [], nowMs } = facts;
  const objects: [KubernetesObject, QuotaEvaluator][] = [
    ...claims.map((claim): [KubernetesObject, QuotaEvaluator] => [claim, claimEvaluator]),
    [pod, podEvaluator],
  ];
  for (const quota of quotas) {
    for (const [object, evaluator] of objects) {
      const charge = { evaluator, object, old: undefined, nowMs };
      const result = chargeQuota(quota, charge);
      // Missing requests or limits are ignored, because a LimitRange may supply them.
      if (!('refusal' in result) || !result.refusal.startsWith('exceeded')) continue;
      const typed = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: quota.metadata };
      return makeReason('QuotaExceeded', {
        message:
          `the ResourceQuota ${nameOf(quota)} would be exceeded: ` +
          `${result.refusal.replace(/^[^,]*, /, '')}`,
        opens: 'raise the quota, or use fewer resources in the namespace:',
        commands: [kubectl('edit', typed)],
      });
    }
  }
  return undefined;
}

/** Explains the API server's rejection of a pod that a workload's controller tried to create. */
export function explainRefusal(
  set: KubernetesObject,
  message: string,
  since: string | undefined,
): Reason {
  const cause = message.replace(/^(.*? failed error|Error creating): /s, '');
  const [, quota, lack] = /exceeded quota: ([a-z0-9.-]+), (.*)/s.exec(cause) ?? [];
  if (quota !== undefined) {
    return makeReason('QuotaExceeded', {
      message: `the ResourceQuota ${quota} would be exceeded: ${lack}`,
      since,
      opens: 'raise the quota, or use fewer resources in the namespace:',
      commands: [plainKubectl('edit', `resourcequota/${quota}`, '-n', namespaceOf(set))],
    });
  }
  const webhook = /webhook "([^"]+)"/.exec(cause)?.[1];
  if (webhook !== undefined) {
    const isAnswer = cause.includes('denied the request');
    return makeReason(isAnswer ? 'WebhookDenies' : 'WebhookFails', {
      message: isAnswer
        ? `the admission webhook ${webhook} denied the request: ` +
          `${cause.replace(/^.*denied the request: ?/s, '')}`
        : `the required admission webhook ${webhook} does not ` +
          `respond: ${cause.replace(/^.*?": ?/s, '')}`,
      since,
      opens: isAnswer
        ? 'change the template so that the webhook accepts it, or ask the owner of the webhook:'
        : 'ask the owner of the webhook to get it running:',
      commands: [
        plainKubectl('get', 'validatingwebhookconfigurations,mutatingwebhookconfigurations'),
      ],
    });
  }
  const account = /serviceaccount "([a-z0-9.-]+)" not found/.exec(cause)?.[1];
  if (account !== undefined) return explainNoAccount(set, account, since);
  const tooLong = /must be no more than 63/.test(cause) && nameLengthFault(set);
  if (tooLong) {
    return makeReason('CreationRefused', {
      message: `the API server rejected the pod, because ${tooLong}`,
      since,
      opens: `recreate the set under a shorter name, of at most ${SET_NAME_LENGTH_MAX} characters`,
    });
  }
  return makeReason('CreationRefused', {
    message: `the API server rejected the request: ${cause}`,
    since,
    opens: 'change the template so that the API server accepts it; see the events:',
    commands: [kubectl('describe', set)],
    ofTemplate: true,
  });
}

function explainNoAccount(
  set: KubernetesObject,
  account: string,
  since: string | undefined,
): Reason {
  return makeReason('NoServiceAccount', {
    message: `its ServiceAccount ${account} does not exist`,
    since,
    opens: 'create it; the controller retries automatically:',
    commands: [
      {
        ...plainKubectl(
          'create',
          'serviceaccount',
          safeNameArgument(account),
          '-n',
          namespaceOf(set),
        ),
        manifest: {
          apiVersion: 'v1',
          kind: 'ServiceAccount',
          metadata: { name: account, namespace: namespaceOf(set) },
        },
      },
    ],
  });
}

const aboutToCome = ({ kind }: AnySet) =>
  makeReason('AboutToBeCreated', {
    message: 'the pod is about to be created',
    opens: `wait for the ${kind} controller`,
    byItself: true,
  });
