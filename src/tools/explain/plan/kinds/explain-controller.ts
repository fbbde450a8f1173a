// Explanations that Deployments, DaemonSets and Jobs share: pending deletion, an unobserved spec,
// and failed pod creation.
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { countWithNoun } from '../../../../core/base/pure/text.ts';
import { formatTime, parseTime } from '../../../../core/base/pure/time.ts';
import { plainKubectl, removeFinalizersCommand } from '../command.ts';
import { newestEvent, type ClusterFacts } from '../facts.ts';
import { makeReason, type Reason } from '../reason.ts';
import { CONTROLLER_REACTION_TIMEOUT_MS } from '../sets/controller-silence.ts';
import { explainRefusal } from '../sets/explain-creation.ts';

/** Kubernetes' own finalizers, which eventually complete. */
const OWN_FINALIZERS = /^(foregroundDeletion|orphan)$|(kubernetes|k8s)\.io(\/|$)/;

/** Returns no reasons unless the object is being deleted. */
export function explainDeletion(object: KubernetesObject): Reason[] {
  const { deletionTimestamp, finalizers = [] } = object.metadata;
  if (deletionTimestamp === undefined) return [];
  const foreign = finalizers.find((finalizer) => !OWN_FINALIZERS.test(finalizer));
  const holder = foreign ?? finalizers[0];
  return [
    makeReason('BeingDeleted', {
      message: `${nameOf(object)} is being deleted${holder ? `; the finalizer ${holder} blocks the deletion` : ''}`,
      since: deletionTimestamp,
      opens: foreign
        ? `wait for the controller that added ${foreign}. Remove the ` +
          'finalizer only if that controller is permanently gone:'
        : 'wait until its dependents are deleted',
      byItself: foreign === undefined,
      commands: foreign ? [removeFinalizersCommand(object)] : [],
    }),
  ];
}

/** Explains an object whose controller has not observed the latest spec. */
export function explainUnobservedSpec(object: KubernetesObject, { nowMs }: ClusterFacts): Reason {
  const { creationTimestamp, managedFields = [] } = object.metadata;
  const times = [creationTimestamp, ...managedFields.map(({ time }) => time)];
  const changedMs = Math.max(0, ...times.map((time) => parseTime(time) ?? 0));
  const isLate = nowMs - changedMs > CONTROLLER_REACTION_TIMEOUT_MS;
  return makeReason(isLate ? 'ControllerSilent' : 'NotSeenYet', {
    message: isLate
      ? `no ${object.kind} controller has observed the latest spec`
      : `the ${object.kind} controller has not observed the latest spec yet`,
    since: formatTime(changedMs),
    ...(isLate && {
      opens: 'check that the controller is running; its Lease shows when it was last active:',
    }),
    byItself: !isLate,
    commands: isLate ? [plainKubectl('get', 'leases', '-n', 'kube-system')] : [],
  });
}

/** Returns a reason if the workload's last attempt to create a pod failed. */
export function explainFailedCreate(workload: KubernetesObject, facts: ClusterFacts): Reason[] {
  const newest = (wanted: string) =>
    newestEvent(facts, workload, ({ reason }) => reason === wanted);
  const failed = newest('FailedCreate');
  const made = newest('SuccessfulCreate');
  // A tie counts as a failure, because a batch can have successes and failures in the same second.
  if (!failed || (made?.lastTimestamp ?? '') > (failed.lastTimestamp ?? '')) return [];
  return [explainRefusal(workload, failed.message ?? '', failed.firstTimestamp)];
}

export function explainPodsToBeCreated({ kind }: KubernetesObject, count: number): Reason {
  return makeReason('AboutToBeCreated', {
    message: `${countWithNoun(count, 'pod')} ${count === 1 ? 'is' : 'are'} about to be created`,
    opens: `wait for the ${kind} controller`,
    byItself: true,
  });
}
