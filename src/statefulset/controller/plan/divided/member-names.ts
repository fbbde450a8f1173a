// The EndpointSlices through which a cluster's DNS finds the members in other clusters (OS-714).
import type { EndpointSlice, Pod, Service } from '../../../../core/api/generated/types.ts';
import { isIpv6 } from '../../../../core/api/meta/ip-address.ts';
import {
  controllerOf,
  controllerReference,
  isTerminating,
  nameOf,
  namespaceOf,
} from '../../../../core/api/meta/object.ts';
import { clusterIdOf } from '../../../../core/api/multicluster/link-secret.ts';
import {
  type AnySet,
  type ClusterAssignment,
  ORDINAL_GROUP,
} from '../../../../core/api/ordinal/any-set.ts';
import { clusterByOrdinal, isFenced } from '../../../../core/api/ordinal/cluster-assignment.ts';
import { isMarkedFenced } from '../../../../core/api/ordinal/fence-marks.ts';
import { ordinalOf, parsePodName } from '../../../../core/api/ordinal/pod-identity.ts';
import { isReady, isTerminal } from '../../../../core/workload/plan/pod-state.ts';
import { type ClusterObservation, membersIn } from './observation.ts';

/** The slices of a set are found by these labels. Kubernetes ignores those of other managers. */
export const sliceLabelsOf = (set: AnySet) => ({
  'endpointslice.kubernetes.io/managed-by': ORDINAL_GROUP,
  [`${ORDINAL_GROUP}/members-of`]: nameOf(set),
});

/** The other clusters that may run members. */
export const remoteClustersWithMembers = (
  { self, set }: ClusterObservation,
  division: ClusterAssignment,
): string[] =>
  division.clusters
    .filter(({ context, ordinals }) => context !== self && ordinals !== '')
    .map(({ context }) => context)
    .filter((context) => !isFenced(division, context) && !isMarkedFenced(set, context));

interface Source {
  readonly context: string;
  readonly division: ClusterAssignment;
  readonly service: Service;
  readonly existing: readonly EndpointSlice[];
}

/** The slices for the members in one other cluster, one for each IP family of the Service. */
export function slicesFor(observation: ClusterObservation, source: Source): EndpointSlice[] {
  const { set, seen } = observation;
  const { context, division, service, existing } = source;
  const { clusterIP, selector, ipFamilies = ['IPv4'] } = service.spec ?? {};
  if (clusterIP !== 'None' || !selector) return [];
  const isHeld = (ordinal: number) => clusterByOrdinal(division).get(ordinal) === context;
  const isSelected = ({ metadata: { labels } }: Pod) =>
    Object.entries(selector).every(([key, value]) => labels?.[key] === value);
  const pods = membersIn(observation, context).filter(
    (pod) => controllerOf(pod) && isHeld(ordinalOf(pod)) && !isTerminal(pod) && isSelected(pod),
  );
  return ipFamilies.flatMap((addressType) => {
    const name = `${nameOf(set)}.${clusterIdOf(context)}.${addressType.toLowerCase()}`;
    const last = existing.find((slice) => nameOf(slice) === name);
    // The members of a cluster whose API server is unreachable probably keep running.
    const { endpoints = [], ports } = seen.has(context)
      ? {
          endpoints: pods.flatMap((pod) => endpointOf(pod, service, addressType)),
          ports: portsOf(service, pods),
        }
      : {
          ...last,
          endpoints: last?.endpoints?.filter(({ hostname = '' }) =>
            isHeld(parsePodName(hostname).ordinal),
          ),
        };
    const labels = { ...sliceLabelsOf(set), 'kubernetes.io/service-name': nameOf(service) };
    const metadata = {
      namespace: namespaceOf(set),
      name,
      labels,
      ownerReferences: [controllerReference(set)],
    };
    const type = { apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice' };
    return endpoints.length > 0 ? { ...type, metadata, addressType, endpoints, ports } : [];
  });
}

/** The address is the one that the kubelet reports, which the users of a namespace cannot write. */
function endpointOf(pod: Pod, { spec }: Service, family: string) {
  const { ip } =
    pod.status?.podIPs?.find((address) => isIpv6(address.ip) === (family === 'IPv6')) ?? {};
  const serving = isReady(pod);
  const terminating = isTerminating(pod);
  const ready = spec?.publishNotReadyAddresses === true || (serving && !terminating);
  return ip
    ? { addresses: [ip], hostname: nameOf(pod), conditions: { ready, serving, terminating } }
    : [];
}

function portsOf({ spec }: Service, pods: readonly Pod[]) {
  const named = pods.flatMap(
    (pod) => pod.spec?.containers.flatMap(({ ports = [] }) => ports) ?? [],
  );
  const all = (spec?.ports ?? []).flatMap(
    ({ name = '', protocol = 'TCP', port, targetPort = port }) => {
      const number =
        typeof targetPort === 'number'
          ? targetPort
          : named.find((containerPort) => containerPort.name === targetPort)?.containerPort;
      return number === undefined ? [] : { name, protocol, port: number };
    },
  );
  return all.length > 0 ? all : undefined;
}
