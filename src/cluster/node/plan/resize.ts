// In-place resizing: compares the resources of running containers with those allocated to them.
import { resizeNeedsRestart } from '../../../core/api/core/pod/resize-rules.ts';
import type { Container, Pod, ResourceRequirements } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import type { ContainerView } from './pod-snapshot.ts';

/** Resources by container name. */
export type ResourceAllocation = ReadonlyMap<string, ResourceRequirements>;

/** The resources whose running values differ from the spec. */
function changedResources({ resources }: Container, running: ContainerView): string[] {
  const { resources: actual } = running;
  if (actual === undefined) return [];
  return ['cpu', 'memory'].filter(
    (name) =>
      resources?.requests?.[name] !== actual.requests?.[name] ||
      resources?.limits?.[name] !== actual.limits?.[name],
  );
}

/** How a running container gets its new resources. Undefined if they are unchanged. */
export function resizeActionFor(
  container: Container,
  running: ContainerView,
): 'update' | 'restart' | undefined {
  const changed = changedResources(container, running);
  if (changed.length === 0) return undefined;
  return resizeNeedsRestart(container, changed) ? 'restart' : 'update';
}

/** The resources in the pod's current spec. */
export function allocationOf({ spec }: Pod): ResourceAllocation {
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
  return new Map(containers.map(({ name, resources }) => [name, resources ?? {}]));
}

/** Recovers the allocation from the pod's status after a kubelet restart. */
export function allocationFromStatus(pod: Pod): ResourceAllocation {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const shown = [...initContainerStatuses, ...containerStatuses].flatMap(({ name, resources }) =>
    resources === undefined ? [] : [[name, resources] as const],
  );
  return new Map([...allocationOf(pod), ...shown]);
}

/**
 * The pod with the allocated resources in its spec. Returns the same object if they equal the
 * requested ones.
 */
export function withAllocation(pod: Pod, allocation: ResourceAllocation): Pod {
  const { spec } = pod;
  const granted = ({ name }: Container) => allocation.get(name) ?? {};
  const asked = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
  if (!spec || asked.every((container) => jsonEqual(container.resources ?? {}, granted(container))))
    return pod;
  const grant = (container: Container) => ({ ...container, resources: granted(container) });
  const { initContainers } = spec;
  const containers = spec.containers.map(grant);
  const init = initContainers === undefined ? {} : { initContainers: initContainers.map(grant) };
  return { ...pod, spec: { ...spec, ...init, containers } };
}
