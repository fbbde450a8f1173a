// Chooses resources for the fencing sidecar that the namespace admits, and checks that the
// sidecar could run there (OS-607).
import { aggregateResources } from '../../../core/api/core/pod/pod-resources.ts';
import { addResources } from '../../../core/api/core/resource-list.ts';
import type { Container, Pod, ResourceQuota } from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { compareQuantities, parseQuantity } from '../../../core/api/meta/quantity.ts';
import { ignoring, isNotFoundOrForbidden } from '../../../core/api/meta/status-error.ts';
import { subjectAccessReviews } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { readLimits } from '../../../core/volume-copy/admission.ts';
import {
  helperResources,
  type NamespaceLimits,
} from '../../../core/volume-copy/plan/helper-resources.ts';
import { guardContainerOf } from '../plan/fencing/guard-container.ts';

const GUARD_LIMITS = { cpuLimit: '250m', memoryLimit: '256Mi' };
const LEASE_VERBS = ['get', 'create', 'update'];

/**
 * The pod, with resources for its guard that the LimitRanges and quotas of its namespace admit.
 * `isCounted` is true if the quotas' usage has the pod's containers already.
 */
export async function withAdmissibleGuard(
  client: Client,
  pod: Pod,
  { isCounted = false } = {},
): Promise<Pod> {
  const guard = guardContainerOf(pod);
  if (!guard || !pod.spec) return pod;
  const { limitRanges, quotas } = await readLimits(client, namespaceOf(pod));
  if (isCounted) return fitted(pod, { limitRanges, quotas });
  const others = { containers: pod.spec.containers };
  const own = usageOf({
    requests: {
      ...aggregateResources(others, 'limits'),
      ...aggregateResources(others, 'requests'),
    },
    limits: aggregateResources(others, 'limits'),
  });
  return fitted(pod, { limitRanges, quotas: quotas.map((quota) => withUsage(quota, own)) });
}

/** What would keep the guard of `successor` from running in place of `old`, if it has a guard. */
export async function guardObstacle(
  client: Client,
  successor: Pod,
  old: Pod,
): Promise<string | undefined> {
  const guard = guardContainerOf(successor);
  if (!guard) return undefined;
  const namespace = namespaceOf(successor);
  const { quotas } = await readLimits(client, namespace);
  const added = guardContainerOf(old) ? {} : usageOf(guard.resources);
  const full = quotas.find((quota) => exceeds(withUsage(quota, added), Object.keys(added)));
  if (full) return `the guard container would exceed ResourceQuota ${nameOf(full)}`;
  const account = successor.spec?.serviceAccountName || 'default';
  const mayHold = await mayHoldLease(client, { namespace, name: nameOf(successor), account });
  return mayHold ? undefined : `ServiceAccount ${account} may not get, create and update Leases`;
}

/** The end of the message for a refused pod whose guard runs as root. */
export const guardAdvice = (pod: Pod) =>
  guardContainerOf(pod)?.securityContext?.runAsUser === 0
    ? '; the guard runs as root unless all containers have the same non-root runAsUser'
    : '';

function fitted(pod: Pod, limits: NamespaceLimits): Pod {
  const guard = guardContainerOf(pod);
  const needsLimits =
    limits.limitRanges.length > 0 ||
    limits.quotas.some(({ spec }) =>
      /limits\.(cpu|memory)/.test(Object.keys(spec?.hard ?? {}).join()),
    );
  if (!guard || !pod.spec || !needsLimits) return pod;
  const options = { ...GUARD_LIMITS, requests: guard.resources?.requests, count: 1 };
  const resources = helperResources(limits, options);
  const initContainers = pod.spec.initContainers?.map((container) =>
    container === guard ? { ...guard, resources } : container,
  );
  return { ...pod, spec: { ...pod.spec, initContainers } };
}

type Usage = Record<string, string>;

/** Converts resources to the keys that ResourceQuotas use. */
function usageOf(resources: Container['resources']): Usage {
  const entries = ['cpu', 'memory'].flatMap((name) => [
    [name, resources?.requests?.[name]],
    [`requests.${name}`, resources?.requests?.[name]],
    [`limits.${name}`, resources?.limits?.[name]],
  ]);
  return Object.fromEntries(entries.filter(([, amount]) => amount !== undefined)) as Usage;
}

function withUsage(quota: ResourceQuota, usage: Usage): ResourceQuota {
  const used = addResources(quota.status?.used ?? {}, usage);
  return { ...quota, status: { ...quota.status, used } };
}

const exceeds = ({ spec, status }: ResourceQuota, names: readonly string[]) =>
  names.some((name) => {
    const hard = spec?.hard?.[name];
    const used = status?.used?.[name];
    if (hard === undefined || used === undefined) return false;
    return compareQuantities(parseQuantity(used), parseQuantity(hard)) > 0;
  });

/**
 * True if the ServiceAccount may manage the pod's Lease. Also true if the controller lacks the
 * permission to check that.
 */
async function mayHoldLease(
  client: Client,
  { namespace, name, account }: { namespace: string; name: string; account: string },
): Promise<boolean> {
  const user = `system:serviceaccount:${namespace}:${account}`;
  const groups = [
    'system:serviceaccounts',
    `system:serviceaccounts:${namespace}`,
    'system:authenticated',
  ];
  const type = { apiVersion: 'authorization.k8s.io/v1', kind: 'SubjectAccessReview', metadata: {} };
  const lease = { namespace, group: 'coordination.k8s.io', resource: 'leases' };
  for (const verb of LEASE_VERBS) {
    const resourceAttributes = { ...lease, verb, ...(verb === 'create' ? {} : { name }) };
    const review = await client
      .resource(subjectAccessReviews)
      .create({ ...type, spec: { user, groups, resourceAttributes } })
      .catch(ignoring(isNotFoundOrForbidden));
    if (review?.status?.allowed === false) return false;
  }
  return true;
}
