// Checks a rollout's reported state against the actual pods. If no controller is running, a set
// keeps its last status whatever happens to its pods.
import { formatSelector, selectorFromObject } from '../../core/api/meta/labels.ts';
import { isControlledBy, isTerminating, namespaceOf } from '../../core/api/meta/object.ts';
import { ignoring, isForbidden } from '../../core/api/meta/status-error.ts';
import { isDividedSet, type AnySet } from '../../core/api/ordinal/any-set.ts';
import { pods } from '../../core/api/resources.ts';
import type { Client } from '../../core/client/client.ts';
import { isRunningReady } from '../../core/workload/plan/pod-state.ts';
import { rolloutState, type RolloutState } from './plan/rollout-state.ts';

/** Trusts the status if the pods are in several clusters, or if the user may not list them. */
export async function verifiedRolloutState(
  { client, signal }: { client: Client; signal: AbortSignal },
  set: AnySet,
): Promise<RolloutState> {
  const state = rolloutState(set);
  if (state.phase !== 'Complete' || isDividedSet(set)) return state;
  const labelSelector = formatSelector(selectorFromObject(set.spec?.selector));
  const list = await client
    .resource(pods)
    .list({ namespace: namespaceOf(set), labelSelector }, { signal })
    .catch(ignoring(isForbidden));
  const ready = list?.items.filter(
    (pod) => isControlledBy(pod, set) && isRunningReady(pod) && !isTerminating(pod),
  );
  const reported = set.status?.availableReplicas ?? 0;
  if (!ready || ready.length >= reported) return state;
  const message =
    `the status reports ${reported} available pods, but ${ready.length} are ready; ` +
    'if this lasts, check that the controller is running';
  return { phase: 'Running', message };
}
