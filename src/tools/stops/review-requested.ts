// The outages that may follow when a user deletes pods.
import { claimNames } from '../../core/api/core/volume/claims-of-pod.ts';
import type { Pod } from '../../core/api/generated/types.ts';
import { controllerOf, namespaceOf, uidOf } from '../../core/api/meta/object.ts';
import { ignoring, isForbidden } from '../../core/api/meta/status-error.ts';
import { isSet, type AnySet } from '../../core/api/ordinal/any-set.ts';
import { ordinalOf } from '../../core/api/ordinal/pod-identity.ts';
import { podDisruptionBudgets } from '../../core/api/resources.ts';
import { mapInLanes } from '../../core/base/all-or-first-error.ts';
import type { Concern } from '../../core/base/pure/concern.ts';
import type { Client } from '../../core/client/client.ts';
import { withSharedLists } from '../../core/client/shared-lists.ts';
import { memberOf } from '../../core/volume-copy/plan/member.ts';
import { isUp } from '../../core/workload/plan/working-pods.ts';
import { readBoundClaims } from './confirm-findings.ts';
import { readWorkload } from './read-workload.ts';
import { StopGate } from './stop-gate.ts';

const REVIEWED_AT_ONCE = 8;

/**
 * Only warnings, so a check that fails is left out. A pod that is down is not looked at, and
 * neither is one without a PVC that belongs to no set. One pod stands for its siblings on a node.
 */
export async function outagesAfterDeletion(
  given: Client,
  pods: readonly Pod[],
): Promise<Concern[]> {
  const client = withSharedLists(given);
  const gate = new StopGate({ client }, 'request');
  const deleted = new Set(pods.map(uidOf));
  const matters = (pod: Pod) =>
    isUp(pod) && (claimNames(pod).length > 0 || /^(Stateful|Ordinal)Set$/.test(kindOf(pod)));
  const placeOf = (pod: Pod) => `${controllerOf(pod)?.uid} ${pod.spec?.nodeName}`;
  const samples = new Map(pods.filter(matters).map((pod) => [placeOf(pod), pod]));
  const review = async (pod: Pod) => {
    const workload: AnySet | undefined = await readWorkload(client, pod);
    if (!workload?.spec?.template) return [];
    const set = isSet(workload) ? workload : undefined;
    const { template } = set ? memberOf(set, ordinalOf(pod)) : workload.spec;
    const [claims, budgets] = await Promise.all([
      readBoundClaims({ client }, pod),
      client
        .resource(podDisruptionBudgets)
        .list({ namespace: namespaceOf(pod) })
        .catch(ignoring(isForbidden)),
    ]);
    const member = { name: pod.metadata.name ?? '', template, pod };
    return await gate.review({ set, member, claims }, (facts) => ({
      ...(facts.pods && budgets && { budgets: budgets.items }),
      // Without a quorum to keep, the user knows what deleting several members means.
      ...(set?.spec?.minAvailable !== undefined && {
        pods: (facts.pods ?? []).filter((other) => !deleted.has(uidOf(other))),
      }),
    }));
  };
  const all = await mapInLanes([...samples.values()], REVIEWED_AT_ONCE, (pod) =>
    review(pod).catch(() => []),
  );
  return all
    .flat()
    .filter(({ severity }) => severity === 'warning')
    .map((reason) =>
      reason.rule === 'other-members'
        ? { ...reason, message: `deleting ${reason.object} may cause an outage: ${reason.message}` }
        : reason,
    );
}

const kindOf = (pod: Pod) => controllerOf(pod)?.kind ?? '';
