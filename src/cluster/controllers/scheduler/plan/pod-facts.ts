// What the scheduler needs to know of a pod, worked out once: requests, ports, claims, affinity.
import { containerAndSidecarPorts } from '../../../../core/api/core/pod/lasting-ports.ts';
import {
  aggregateResources,
  isPodLevelResource,
} from '../../../../core/api/core/pod/pod-resources.ts';
import { addResources } from '../../../../core/api/core/resource-list.ts';
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { Pod, PodAffinityTerm } from '../../../../core/api/generated/types.ts';
import { controllerOf, keyOf } from '../../../../core/api/meta/object.ts';
import { parseQuantityToNumber } from '../../../../core/api/meta/quantity.ts';
import { affinityTerm, type AffinityTerm } from './affinity-term.ts';

export interface HostPort {
  readonly ip: string;
  readonly protocol: string;
  readonly port: number;
}

export interface WeightedTerm {
  /** Negative for anti-affinity. */
  readonly weight: number;
  readonly term: AffinityTerm;
}

export interface SchedulerPodInfo {
  readonly pod: Pod;
  readonly key: string;
  /** Amounts by resource, in its base unit (cores, bytes). */
  readonly requests: ReadonlyMap<string, number>;
  readonly hostPorts: readonly HostPort[];
  /** Names of the claims it mounts. */
  readonly claims: readonly string[];
  readonly controllerUid: string;
  readonly affinity: readonly AffinityTerm[];
  readonly antiAffinity: readonly AffinityTerm[];
  readonly preferred: readonly WeightedTerm[];
}

export function schedulerPodInfo(pod: Pod): SchedulerPodInfo {
  const { podAffinity, podAntiAffinity } = pod.spec?.affinity ?? {};
  const terms = (list: readonly PodAffinityTerm[] | undefined) =>
    (list ?? []).map((term) => affinityTerm(term, pod));
  const weighted = (
    list: readonly { weight: number; podAffinityTerm: PodAffinityTerm }[] | undefined,
    sign: number,
  ) =>
    (list ?? []).map(({ weight, podAffinityTerm }) => ({
      weight: sign * weight,
      term: affinityTerm(podAffinityTerm, pod),
    }));
  return {
    pod,
    key: keyOf(pod),
    requests: requestsOf(pod),
    hostPorts: hostPortsOf(pod),
    claims: claimNames(pod),
    controllerUid: controllerOf(pod)?.uid ?? '',
    affinity: terms(podAffinity?.requiredDuringSchedulingIgnoredDuringExecution),
    antiAffinity: terms(podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution),
    preferred: [
      ...weighted(podAffinity?.preferredDuringSchedulingIgnoredDuringExecution, 1),
      ...weighted(podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution, -1),
    ],
  };
}

function requestsOf({ spec }: Pod): ReadonlyMap<string, number> {
  if (!spec) return new Map();
  const requests = aggregateResources(spec, 'requests');
  for (const [name, amount] of Object.entries(spec.resources?.requests ?? {})) {
    if (isPodLevelResource(name)) requests[name] = amount;
  }
  const entries = Object.entries(addResources(requests, spec.overhead));
  return new Map(entries.map(([name, amount]) => [name, parseQuantityToNumber(amount)]));
}

function hostPortsOf(pod: Pod): HostPort[] {
  return containerAndSidecarPorts(pod).flatMap(({ hostPort = 0, hostIP = '', protocol = 'TCP' }) =>
    hostPort === 0 ? [] : [{ ip: hostIP || '0.0.0.0', protocol, port: hostPort }],
  );
}
