// Reads the names by which the members of sets and their data are found.
import { podDnsName } from '../../core/api/core/pod-dns-name.ts';
import { claimNames } from '../../core/api/core/volume/claims-of-pod.ts';
import {
  controllerOf,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../core/api/meta/status-error.ts';
import { ordinalSets } from '../../core/api/ordinal/any-set.ts';
import { ordinalOf } from '../../core/api/ordinal/pod-identity.ts';
import { pods, services } from '../../core/api/resources.ts';
import type { Client } from '../../core/client/client.ts';
import { listAll } from '../../core/client/list-all.ts';
import { runsAsPlainProcesses } from '../explain/plan/pods/plain-processes.ts';
import { readServerFacts } from '../explain/read-facts.ts';
import { isDatabase, isSet } from './plan/workload-kinds.ts';

export interface AppliedMember {
  readonly name: string;
  /** Undefined if the set has no headless Service. */
  readonly dnsName: string | undefined;
  readonly claims: readonly string[];
  /** Only for a pod that runs as plain processes, whose DNS name most programs cannot resolve. */
  readonly loopbackAddress: string | undefined;
}

/** The members of a set, or of the sets of a database. Empty for other objects. */
export async function readMembers(
  client: Client,
  owner: KubernetesObject,
): Promise<AppliedMember[]> {
  if (!isSet(owner) && !isDatabase(owner)) return [];
  const namespace = namespaceOf(owner);
  const sets = isSet(owner)
    ? [owner]
    : (await listAll(client.resource(ordinalSets), { namespace })).items.filter(
        (set) => controllerOf(set)?.uid === uidOf(owner),
      );
  const [server, podList, serviceList] = await Promise.all([
    readServerFacts(client),
    listAll(client.resource(pods), { namespace }).catch(ignoring(isNotFoundOrForbidden)),
    listAll(client.resource(services), { namespace }).catch(ignoring(isNotFoundOrForbidden)),
  ]);
  // The API does not tell the domain of another cluster, and pods resolve the name without it.
  const domain = server.isOrdinal ? '.cluster.local' : '';
  return sets
    .flatMap((set) =>
      (podList?.items ?? [])
        .filter((pod) => controllerOf(pod)?.uid === uidOf(set))
        .toSorted((left, right) => ordinalOf(left) - ordinalOf(right)),
    )
    .map((pod) => ({
      name: nameOf(pod),
      dnsName: podDnsName(pod, serviceList?.items)?.concat(domain),
      claims: claimNames(pod),
      loopbackAddress: runsAsPlainProcesses(pod) ? pod.status?.podIP : undefined,
    }));
}
