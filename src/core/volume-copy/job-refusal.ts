// Admission may depend on who creates a pod, as on OpenShift. An administrator's dry run then
// passes, and the same pod is refused to the Job controller.
import type { OwnerReference } from '../api/generated/types.ts';
import { ignoring, isForbidden } from '../api/meta/status-error.ts';
import { events, pods } from '../api/resources.ts';
import type { Client } from '../client/client.ts';
import { poll } from '../client/until-seen.ts';
import type { Work } from './work.ts';

/** If the Job controller is slower than this, the wait for the pod reports its refusal. */
const CREATION_MS_MAX = 15_000;
/** Refusals that do not depend on the pod's user. */
const UNRELATED = /quota|failed calling webhook|serviceaccount "[^"]*" not found|being terminated/;

/** Waits until the Job has a pod. Returns the reason if admission has refused that pod. */
export async function refusalOfJob(
  client: Client,
  { namespace, owner }: { readonly namespace: string; readonly owner: OwnerReference },
  { signal }: Work,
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
  // The wait for the pod meets the same error, when the caller is ready to remove the Job.
  await poll(isDecided, Boolean, { timeoutMs: CREATION_MS_MAX, isEager: true }).catch(() => {});
  return /forbidden|denied/.test(message) && !UNRELATED.test(message)
    ? new Error(message)
    : undefined;
}
