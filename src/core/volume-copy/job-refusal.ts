// Detects that admission has refused a Job's pod. Admission may depend on who creates the pod, as
// on OpenShift, so an administrator's dry run can pass while the Job controller's request for the
// same pod is refused.
import type { OwnerReference } from '../api/generated/types.ts';
import { ignoring, isForbidden } from '../api/meta/status-error.ts';
import { events, pods } from '../api/resources.ts';
import type { Client } from '../client/client.ts';
import { poll } from '../client/poll.ts';
import type { OperationContext } from './operation-context.ts';

/**
 * How long to wait for the Job controller to create the pod. If admission refuses the pod after
 * this time, the later wait for the pod's start reports that.
 */
const CREATION_MS_MAX = 15_000;
/** Refusals that do not depend on the pod's user. */
const UNRELATED = /quota|failed calling webhook|serviceaccount "[^"]*" not found|being terminated/;

/** Waits until the Job has a pod. Returns the reason if admission has refused that pod. */
export async function refusalOfJob(
  client: Client,
  { namespace, owner }: { readonly namespace: string; readonly owner: OwnerReference },
  { signal }: OperationContext,
): Promise<Error | undefined> {
  const labelSelector = `batch.kubernetes.io/job-name=${owner.name}`;
  const failures = {
    namespace,
    fieldSelector: `involvedObject.uid=${owner.uid},reason=FailedCreate`,
  };
  let message = '';
  const isDecided = async () => {
    signal.throwIfAborted();
    const { items } = await client.resource(pods).list({ namespace, labelSelector });
    if (items.length > 0) return true;
    const list = await client.resource(events).list(failures).catch(ignoring(isForbidden));
    message = list?.items[0]?.message ?? '';
    return !list || message !== '';
  };
  // Errors are ignored here. The later wait for the pod hits the same error, and by then the caller
  // is prepared to remove the Job.
  await poll(isDecided, Boolean, { timeoutMs: CREATION_MS_MAX, isEager: true }).catch(() => {});
  return /forbidden|denied/.test(message) && !UNRELATED.test(message)
    ? new Error(message)
    : undefined;
}
