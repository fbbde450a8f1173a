// Creates and deletes the pods in which the clients of workloads run.
import type { ConfigMap, HostAlias, Pod } from '../../../core/api/generated/types.ts';
import { nameOf, namespacedName, namespaceOf } from '../../../core/api/meta/object.ts';
import { ignoring, isAlreadyExists, isNotFound } from '../../../core/api/meta/status-error.ts';
import { limitRanges, networkPolicies, resourceQuotas } from '../../../core/api/other-resources.ts';
import { configMaps, pods } from '../../../core/api/resources.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { nameSuffix, systemRandom } from '../../../core/base/random.ts';
import type { ContainerName } from '../../../core/client/pod-streams.ts';
import { poll } from '../../../core/client/poll.ts';
import { CLIENT_LABELS } from '../plan/subject.ts';
import { clientPolicies, type ClientPodPlacement } from '../plan/workloads/client-pods.ts';
import type { WorkloadContext } from './workload.ts';

/** Long enough to pull the client pod's image. */
const START_MS_MAX = 300_000;

export interface ClientRequest {
  readonly namespace: string;
  readonly node: string | undefined;
  readonly hostAliases?: readonly HostAlias[] | undefined;
  readonly build: (place: ClientPodPlacement) => Pod;
  /** The files of the ConfigMap that has the name of the pod. */
  readonly files?: ConfigMap['binaryData'];
  /** What the user can do if the pod does not start. */
  readonly action: string;
}

export const containerOf = (pod: Pod): ContainerName => ({
  namespace: namespaceOf(pod),
  pod: nameOf(pod),
  container: pod.spec?.containers[0]?.name ?? '',
});

/** Returns the running pod. Throws OrdinalError `ORD_CHECK_WORKLOAD` if it does not start. */
export async function startClientPod(
  setting: WorkloadContext,
  request: ClientRequest,
): Promise<Pod> {
  const { client } = setting.cluster;
  const { namespace, node, hostAliases = [], files } = request;
  const name = `check-client-${nameSuffix(systemRandom)}`;
  const metadata = { namespace, name, labels: CLIENT_LABELS };
  const [quotas, ranges] = await Promise.all([
    client.resource(resourceQuotas).list({ namespace }),
    client.resource(limitRanges).list({ namespace }),
    allowClientTraffic(setting, namespace),
    files &&
      client
        .resource(configMaps)
        .create({ apiVersion: 'v1', kind: 'ConfigMap', metadata, binaryData: files }),
  ]);
  const limits = { quotas: quotas.items, limitRanges: ranges.items };
  await client.resource(pods).create(request.build({ name, namespace, node, hostAliases, limits }));
  const { last } = await poll(
    () => client.resource(pods).get({ namespace, name }),
    (pod) => pod.status?.phase !== 'Pending' || problemOf(pod) !== undefined,
    { timeoutMs: START_MS_MAX, signal: setting.signal, isEager: true },
  );
  if (last.status?.phase === 'Running' && !problemOf(last)) return last;
  await deleteClientPod(setting, last);
  const message = `the client pod did not start: ${problemOf(last) ?? 'it is still pending'}`;
  throw new OrdinalError('ORD_CHECK_WORKLOAD', message, { action: request.action });
}

function problemOf({ status }: Pod): string | undefined {
  const { waiting, terminated } = status?.containerStatuses?.[0]?.state ?? {};
  if (terminated) return terminated.message ?? `it exited with ${terminated.exitCode}`;
  if (status?.phase === 'Failed') return status.message ?? 'it has failed';
  return /Err|BackOff|Invalid/.test(waiting?.reason ?? '') ? waiting?.message : undefined;
}

/** Returns why a client pod no longer runs, or nothing if it does. */
export async function whyClientStopped(
  { cluster }: WorkloadContext,
  pod: Pod,
): Promise<string | undefined> {
  const current = await cluster.client
    .resource(pods)
    .get(namespacedName(pod))
    .catch(ignoring(isNotFound));
  return !current || current.metadata.deletionTimestamp ? 'it was deleted' : problemOf(current);
}

export async function deleteClientPod(
  { cluster: { client } }: WorkloadContext,
  pod: Pod,
): Promise<void> {
  await client.resource(pods).delete(namespacedName(pod)).catch(ignoring(isNotFound));
  await client.resource(configMaps).delete(namespacedName(pod)).catch(ignoring(isNotFound));
}

/** An upgrade may add NetworkPolicies, so this is repeated whenever a workload reconnects. */
export async function allowClientTraffic(
  { cluster }: WorkloadContext,
  namespace: string,
): Promise<void> {
  const api = cluster.client.resource(networkPolicies);
  for (const policy of clientPolicies((await api.list({ namespace })).items))
    await api.create(policy).catch(ignoring(isAlreadyExists));
}
