// Runs Jobs (sync-job.ts), and removes the tracking finalizer from the pods of finished or deleted
// Jobs.
import type { Job, Pod } from '../../../core/api/generated/types.ts';
import {
  controllerOf,
  keyOf,
  namespaceOf,
  splitKey,
  uidOf,
} from '../../../core/api/meta/object.ts';
import { jobs } from '../../../core/api/other-resources.ts';
import { pods } from '../../../core/api/resources.ts';
import { inSequence, type Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { createEventRecorder } from '../../../core/client/event-recorder.ts';
import type { Informer } from '../../../core/client/informer.ts';
import { watchMapped, watchObjects } from '../../../core/client/watches.ts';
import { findDependents, ownerOf, watchDependents } from '../../../core/workload/dependents.ts';
import { OwnWrites } from '../../../core/workload/own-writes.ts';
import { finalJobCondition } from '../../../core/workload/plan/job-end.ts';
import { parsedSelector } from '../../../core/workload/plan/selector.ts';
import { createPodControl } from '../../../core/workload/pod-control.ts';
import { hasTrackingFinalizer } from './plan/job-pod.ts';
import {
  isManagedElsewhere,
  managesPodFinalizers,
  removeTrackingFinalizer,
  syncJob,
  type JobContext,
} from './sync-job.ts';

export function createJobController(context: ControllerContext): Runnable {
  const { client, informers, clock, logger, metrics } = context;
  const owners = informers.informer(jobs);
  const podInformer = informers.informer(pods);
  const recorder = createEventRecorder({ ...context, component: 'job-controller' });
  const writes = new OwnWrites([owners, podInformer]);
  const sync: JobContext = {
    ...context,
    recorder,
    writes,
    control: createPodControl({ client, recorder, writes }),
    pods: findDependents(podInformer),
    failures: new Map(),
  };
  const selectorOf = ({ spec }: Job) => parsedSelector(spec?.selector);
  const controller = createController({
    clock,
    logger,
    metrics,
    name: 'job',
    watches: [watchObjects(owners), watchDependents(podInformer, { informer: owners, selectorOf })],
    async reconcile(key) {
      writes.assertSeen(key);
      const job = owners.lister.get(splitKey(key));
      if (job && isManagedElsewhere(job)) return;
      if (job && !finalJobCondition(job)) return await syncJob(job, sync);
      writes.forget(key);
      sync.failures.delete(key);
    },
  });
  return inSequence([
    recorder,
    controller,
    createPodReleaser(context, { owners, podInformer, sync }),
  ]);
}

/** A controller, keyed by pod, that removes leftover tracking finalizers. */
function createPodReleaser(
  { clock, logger, metrics }: ControllerContext,
  parts: { owners: Informer<Job>; podInformer: Informer<Pod>; sync: JobContext },
): Runnable {
  const { owners, podInformer, sync } = parts;
  const isLeft = (pod: Pod) => {
    const kind = controllerOf(pod)?.kind ?? 'Job';
    return (
      hasTrackingFinalizer(pod) && kind === 'Job' && !managesPodFinalizers(ownerOf(pod, owners))
    );
  };
  const leftOf = (job: Job) =>
    managesPodFinalizers(
      owners.lister.get({ namespace: namespaceOf(job), name: job.metadata.name ?? '' }),
    )
      ? []
      : sync.pods.of(uidOf(job)).filter(isLeft).map(keyOf);
  return createController({
    clock,
    logger,
    metrics,
    name: 'job-pods',
    watches: [
      watchMapped(podInformer, (pod) => (isLeft(pod) ? [keyOf(pod)] : [])),
      watchMapped(owners, leftOf),
    ],
    async reconcile(key) {
      const pod = podInformer.lister.get(splitKey(key));
      if (pod && isLeft(pod)) await removeTrackingFinalizer(undefined, pod, sync);
    },
  });
}
