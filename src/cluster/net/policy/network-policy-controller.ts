// Keeps the enforcer of NetworkPolicies in sync with the policies, pods and namespaces. If policies
// cannot be enforced, each policy is annotated with the reason.
import type { NetworkPolicy, Pod } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { keyOf, splitKey, uidOf } from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../core/api/meta/status-error.ts';
import { networkPolicies } from '../../../core/api/other-resources.ts';
import { namespaces, pods } from '../../../core/api/resources.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { watchObjects } from '../../../core/client/watches.ts';
import { planPolicies, type PolicyPlan } from './plan/plan-policies.ts';
import {
  DNS_NAMESPACE,
  dnsConnectionEnd,
  hasOwnNetwork,
  NOT_ENFORCED_ANNOTATION,
} from './plan/policy-meaning.ts';
import { resolvePolicyPods } from './plan/resolve-policy-pods.ts';

export interface PolicyEnforcer {
  /** The currently known reason why policies cannot be enforced, if any. */
  obstacle(): string | undefined;
  /**
   * Resolves when the plan is applied or has failed; see `obstacle()`. Calls during a write are
   * batched. Absent if enforcement is impossible.
   */
  enforce?(plan: () => PolicyPlan | undefined): Promise<void>;
  /** Calls the listener when `obstacle()` may have changed. */
  onObstacle?(listener: () => void): void;
}

export interface NetworkPolicyController extends Runnable {
  /** Called when a pod gets its address. Its containers wait for the returned promise. */
  readonly guardPod: (pod: Pod, address: string) => Promise<void> | undefined;
}

/** Call this before the informers start. */
export function createNetworkPolicyController(
  context: ControllerContext,
  { enforcer, dnsAddress }: { enforcer: PolicyEnforcer; dnsAddress: string },
): NetworkPolicyController {
  const { informers } = context;
  const policyInformer = informers.informer(networkPolicies);
  const podInformer = informers.informer(pods);
  const namespaceInformer = informers.informer(namespaces);
  const notes = createNotes(context, enforcer);
  /** The pod that each address was last assigned to; see resolvePolicyPods(). */
  const given = new Map<string, Pod>();
  const labelsOf = (name: string) => namespaceInformer.lister.get({ name })?.metadata.labels;
  const plan = () => {
    const policies = policyInformer.lister.list();
    if (policies.length === 0) return undefined;
    const members = resolvePolicyPods(podInformer.lister.list(), given, labelsOf);
    const dns = dnsConnectionEnd(dnsAddress, labelsOf(DNS_NAMESPACE));
    return planPolicies({ policies, members, dns });
  };
  let isStarted = false;
  let hasPolicies = false;
  let enforced: Promise<void> | undefined;
  const onPolicy = () => {
    if (!isStarted) return;
    hasPolicies = policyInformer.lister.list().length > 0;
    enforced = enforcer.enforce?.(plan);
  };
  const onOther = () => {
    if (hasPolicies) onPolicy();
  };
  const stops = [
    policyInformer.addEventHandler({ add: onPolicy, update: onPolicy, delete: onPolicy }),
    namespaceInformer.addEventHandler({ add: onOther, update: onOther }),
    podInformer.addEventHandler({
      add: (pod) => {
        if (pod.status?.podIP) onOther();
      },
      update: (previous, pod) => {
        if (hasPolicies && hasMoved(previous, pod)) onPolicy();
      },
      delete(pod) {
        const address = pod.status?.podIP ?? '';
        if (given.get(address)?.metadata.uid === uidOf(pod)) given.delete(address);
        onOther();
      },
    }),
  ];
  return {
    guardPod(pod, address) {
      if (!hasOwnNetwork(pod)) return undefined;
      if (given.get(address)?.metadata.uid !== uidOf(pod)) {
        given.set(address, pod);
        onOther();
      }
      return hasPolicies ? enforced : undefined;
    },
    async start() {
      // A plan from partially synced caches would allow traffic that the previous server blocked.
      const all = [policyInformer, podInformer, namespaceInformer];
      await Promise.all(all.map((informer) => informer.synced()));
      isStarted = true;
      onPolicy();
      await notes.start();
    },
    async stop() {
      for (const stop of stops) stop();
      await notes.stop();
    },
  };
}

function hasMoved(previous: Pod, pod: Pod): boolean {
  return (
    previous.status?.podIP !== pod.status?.podIP ||
    !jsonEqual(previous.metadata.labels, pod.metadata.labels)
  );
}

/** Annotates each policy with the reason why it is not enforced, for as long as that applies. */
function createNotes(context: ControllerContext, enforcer: PolicyEnforcer): Runnable {
  const { client, informers, clock, logger } = context;
  const informer = informers.informer(networkPolicies);
  const noteOf = ({ metadata }: NetworkPolicy) => metadata.annotations?.[NOT_ENFORCED_ANNOTATION];
  const reconcile = async (key: string) => {
    const policy = informer.lister.get(splitKey(key));
    const obstacle = policy && enforcer.obstacle();
    if (!policy || noteOf(policy) === obstacle) return;
    const body = { metadata: { annotations: { [NOT_ENFORCED_ANNOTATION]: obstacle ?? null } } };
    await client
      .resource(networkPolicies)
      .patch(splitKey(key), { type: 'merge', body })
      .catch(ignoring(isNotFound));
  };
  const watches = [watchObjects(informer)];
  const name = 'policy-notes';
  const controller = createController({ name, reconcile, watches, workers: 1, clock, logger });
  enforcer.onObstacle?.(() => {
    for (const policy of informer.lister.list()) controller.enqueue(keyOf(policy));
  });
  return controller;
}
