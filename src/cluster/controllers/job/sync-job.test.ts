import { expect, test } from 'vitest';
import { statusError } from '../../../core/api/meta/status-error.ts';
import { TRACKING_FINALIZER } from './plan/job-pod.ts';
import { removeTrackingFinalizer } from './sync-job.ts';

test("a conflict while removing a pod's finalizer fails the sync, so it is not counted twice", async () => {
  const patch = () => Promise.reject(statusError('Conflict', 'the object has been modified'));
  const context = { client: { resource: () => ({ patch }) } } as never;
  const pod = {
    metadata: { name: 'p', namespace: 'default', finalizers: [TRACKING_FINALIZER] },
  } as never;
  await expect(removeTrackingFinalizer({} as never, pod, context)).rejects.toThrow('modified');
  await expect(removeTrackingFinalizer(undefined, pod, context)).resolves.toBeUndefined();
});
