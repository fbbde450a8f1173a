// What Deployments, DaemonSets and Jobs wait for alike: their end, their controller, new pods.
import { nameOf, type KubernetesObject } from '../../../api/meta/object.ts';
import { formatTime, parseTime } from '../../../base/time.ts';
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
      message: `${nameOf(object)} is being deleted${holder ? `; the finalizer ${holder} holds it` : ''}`,
      since: deletionTimestamp,
      opens: foreign
        ? `who has set ${foreign}. Only if that is gone for good, take it off:`
        : 'it goes when what belongs to it is gone',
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
      ? `no ${object.kind} controller has seen the newest spec`
      : `the ${object.kind} controller is about to see the newest spec`,
    since: formatTime(changedMs),
    opens: isLate ? 'a controller that runs; the last sign of life of each:' : 'a moment',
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
    message: `${counted(count, 'pod')} ${count === 1 ? 'is' : 'are'} about to be made`,
    opens: `the ${kind} controller`,
    byItself: true,
  });
}
