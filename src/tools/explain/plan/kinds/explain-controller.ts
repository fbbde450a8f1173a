// What Deployments, DaemonSets and Jobs wait for alike: their end, their controller, new pods.
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { formatTime, parseTime } from '../../../../core/base/pure/time.ts';
import { kubectlWords, unfinalizeCommand } from '../command.ts';
import { PATIENCE_MS } from '../controller-silence.ts';
import { explainRefusal } from '../explain-creation.ts';
import { newestEvent, type Facts } from '../facts.ts';
import { counted, makeReason, type Reason } from '../reason.ts';

/** Those of Kubernetes, which wait for something that ends. */
const OWN_FINALIZERS = /^(foregroundDeletion|orphan)$|(kubernetes|k8s)\.io(\/|$)/;

/** Nothing for an object that stays. */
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
      commands: foreign ? [unfinalizeCommand(object)] : [],
    }),
  ];
}

/** For an object whose newest spec its controller has not answered. */
export function explainUnseen(object: KubernetesObject, { nowMs }: Facts): Reason {
  const { creationTimestamp, managedFields = [] } = object.metadata;
  const times = [creationTimestamp, ...managedFields.map(({ time }) => time)];
  const changedMs = Math.max(0, ...times.map((time) => parseTime(time) ?? 0));
  const isLate = nowMs - changedMs > PATIENCE_MS;
  return makeReason(isLate ? 'ControllerSilent' : 'NotSeenYet', {
    message: isLate
      ? `no ${object.kind} controller has observed the latest spec`
      : `the ${object.kind} controller has not observed the latest spec yet`,
    since: formatTime(changedMs),
    opens: isLate
      ? 'check that the controller is running; its Lease shows when it was last active:'
      : 'no action is needed',
    byItself: !isLate,
    commands: isLate ? [kubectlWords('get', 'leases', '-n', 'kube-system')] : [],
  });
}

/** Nothing unless the last attempt of the workload to make a pod has failed. */
export function explainFailedCreate(workload: KubernetesObject, facts: Facts): Reason[] {
  const newest = (wanted: string) =>
    newestEvent(facts, workload, ({ reason }) => reason === wanted);
  const [failed, made] = [newest('FailedCreate'), newest('SuccessfulCreate')];
  // Of several pods at once some are made and some refused, in the same second.
  if (!failed || (made?.lastTimestamp ?? '') > (failed.lastTimestamp ?? '')) return [];
  return [explainRefusal(workload, failed.message ?? '', failed.firstTimestamp)];
}

export function podsToCome({ kind }: KubernetesObject, count: number): Reason {
  return makeReason('AboutToBeCreated', {
    message: `${counted(count, 'pod')} ${count === 1 ? 'is' : 'are'} about to be created`,
    opens: `wait for the ${kind} controller`,
    byItself: true,
  });
}
