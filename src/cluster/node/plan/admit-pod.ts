// The node's own check before it runs a pod: the scheduler may have been bypassed or out of date.
import { safeSysctls, sysctlName } from '../../../core/api/core/pod/safe-sysctls.ts';
import type { Container, Pod } from '../../../core/api/generated/types.ts';
import { parseQuantity, quantityMillis } from '../../../core/api/meta/quantity.ts';
import { isSidecar, type PodFailure } from './pod-snapshot.ts';

const RESOURCES = ['cpu', 'memory', 'ephemeral-storage'] as const;

function requestOf(container: Container, resource: string): bigint {
  const text = container.resources?.requests?.[resource];
  return text === undefined ? 0n : quantityMillis(parseQuantity(text));
}

function sum(containers: readonly Container[], resource: string): bigint {
  return containers.reduce((total, container) => total + requestOf(container, resource), 0n);
}

/**
 * The pod's request in milli-units: the sum of its containers' requests, or an init container's
 * request if that is larger.
 */
function podRequest({ spec }: Pod, resource: string): bigint {
  const init = spec?.initContainers ?? [];
  const sidecars = init.filter(isSidecar);
  const steady = sum(spec?.containers ?? [], resource) + sum(sidecars, resource);
  const peaks = init
    .filter((container) => !isSidecar(container))
    .map((container) => requestOf(container, resource) + sum(sidecars, resource));
  const overhead = spec?.overhead?.[resource];
  const extra = overhead === undefined ? 0n : quantityMillis(parseQuantity(overhead));
  return [steady, ...peaks].reduce((a, b) => (a > b ? a : b)) + extra;
}

/** The host ports that the pod's containers use, each with its protocol and host IP. */
function hostPorts({ spec }: Pod): { port: number; protocol: string; ip: string }[] {
  return (spec?.containers ?? []).flatMap(({ ports = [] }) =>
    ports
      .filter(({ hostPort = 0 }) => hostPort > 0)
      .map(({ hostPort = 0, protocol = 'TCP', hostIP }) => ({
        port: hostPort,
        protocol,
        ip: hostIP === undefined || hostIP === '' ? '0.0.0.0' : hostIP,
      })),
  );
}

function portsCollide(pod: Pod, others: readonly Pod[]): boolean {
  const taken = others.flatMap(hostPorts);
  return hostPorts(pod).some((wanted) =>
    taken.some(
      (used) =>
        used.port === wanted.port &&
        used.protocol === wanted.protocol &&
        (used.ip === wanted.ip || used.ip === '0.0.0.0' || wanted.ip === '0.0.0.0'),
    ),
  );
}

function outOf(
  resource: string,
  amounts: { requested: bigint; used: bigint; capacity: bigint },
): PodFailure {
  const { requested, used, capacity } = amounts;
  return {
    reason: `OutOf${resource}`,
    message:
      `Node didn't have enough resource: ${resource}, ` +
      `requested: ${requested}, used: ${used}, capacity: ${capacity}`,
  };
}

function forbiddenSysctl({ spec }: Pod): PodFailure | undefined {
  const names = (spec?.securityContext?.sysctls ?? []).map(({ name }) => sysctlName(name));
  const bad = names.find((name) => !safeSysctls.has(name));
  if (bad === undefined) return undefined;
  const message = `forbidden sysctl: "${bad}" not allowlisted`;
  return { reason: 'SysctlForbidden', message };
}

/** Why the pod cannot run beside `others` on a node with these resources. Undefined if it can. */
export function admitPod(
  pod: Pod,
  others: readonly Pod[],
  allocatable: Readonly<Record<string, string>>,
): PodFailure | undefined {
  const refused = objectionTo(pod, others, allocatable);
  return refused && { ...refused, message: `Pod was rejected: ${refused.message}` };
}

const objectionTo: typeof admitPod = (pod, others, allocatable) => {
  if (pod.spec?.os?.name === 'windows') {
    const message = "Failed to admit pod as the OS field doesn't match node OS";
    return { reason: 'PodOSNotSupported', message };
  }
  const pods = Number(allocatable['pods'] ?? Infinity);
  if (others.length + 1 > pods) {
    const amounts = { requested: 1n, used: BigInt(others.length), capacity: BigInt(pods) };
    return outOf('pods', amounts);
  }
  for (const resource of RESOURCES) {
    const text = allocatable[resource];
    const requested = podRequest(pod, resource);
    if (text === undefined || requested === 0n) continue;
    const capacity = quantityMillis(parseQuantity(text));
    const used = others.reduce((total, other) => total + podRequest(other, resource), 0n);
    if (used + requested <= capacity) continue;
    // Upstream's message shows CPU in millicores, and all other resources in whole units.
    const unit = resource === 'cpu' ? 1n : 1000n;
    return outOf(resource, {
      requested: requested / unit,
      used: used / unit,
      capacity: capacity / unit,
    });
  }
  if (portsCollide(pod, others)) {
    const message = "Predicate NodePorts failed: node(s) didn't have free ports";
    return { reason: 'NodePorts', message };
  }
  return forbiddenSysctl(pod);
};

/**
 * Why a running pod cannot be resized to the resources that it requests: either not yet, or never
 * on this node.
 */
export function admitResize(
  pod: Pod,
  others: readonly Pod[],
  allocatable: Readonly<Record<string, string>>,
): PodFailure | undefined {
  const alone = objectionTo(pod, [], allocatable);
  const refused = alone ?? objectionTo(pod, others, allocatable);
  if (refused === undefined) return undefined;
  return { reason: alone === undefined ? 'Deferred' : 'Infeasible', message: refused.message };
}
