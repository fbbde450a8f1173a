// Applies a template's container CPU and memory to a running pod.
import { podQosClass } from '../../../../core/api/core/pod/pod-resources.ts';
import {
  resizeNeedsRestart,
  listsWithRemovedEntries,
  withoutCpuAndMemory,
} from '../../../../core/api/core/pod/resize-rules.ts';
import type { Container, Pod, PodTemplateSpec } from '../../../../core/api/generated/types.ts';
import { semanticEqual } from '../../../../core/api/meta/json-equal.ts';
import { compareQuantities, parseQuantity } from '../../../../core/api/meta/quantity.ts';

type Resources = NonNullable<Container['resources']>;

/** Whether the templates differ only in CPU and memory, with no request or limit removed. */
export function differInComputeOnly(before: PodTemplateSpec, wanted: PodTemplateSpec): boolean {
  if (!semanticEqual(withoutAmounts(before), withoutAmounts(wanted))) return false;
  const after = lastingContainers(wanted);
  return lastingContainers(before).every(
    ({ resources }, index) =>
      listsWithRemovedEntries(completed(after[index]?.resources), resources).length === 0,
  );
}

/** A missing request defaults to the limit. */
const completed = ({ limits, requests }: Resources = {}) => ({
  limits: { ...limits },
  requests: { ...limits, ...requests },
});

const isSidecar = ({ restartPolicy }: Container) => restartPolicy === 'Always';

/** The regular containers and native sidecars. */
function lastingContainers({ spec }: PodTemplateSpec): readonly Container[] {
  return [...(spec?.initContainers ?? []).filter(isSidecar), ...(spec?.containers ?? [])];
}

function withoutAmounts(template: PodTemplateSpec): object {
  const plain = ({ resources, ...container }: Container) => ({
    ...container,
    resources: { ...resources, ...withoutCpuAndMemory(resources) },
  });
  const { containers = [], initContainers = [], ...spec } = template.spec ?? {};
  return {
    ...template,
    spec,
    containers: containers.map(plain),
    initContainers: initContainers.map((container) =>
      isSidecar(container) ? plain(container) : container,
    ),
  };
}

/**
 * The pod with the template's resources, or the same object if it has them. Undefined: the pod, or
 * a container, would have to restart.
 */
export function withTemplateResources(pod: Pod, template: PodTemplateSpec): Pod | undefined {
  const wanted = new Map(
    lastingContainers(template).map(({ name, resources }) => [name, resources]),
  );
  const { containers = [], initContainers = [], ...spec } = pod.spec ?? {};
  const before = [...initContainers, ...containers];
  const after = before.map((container) => withAmounts(container, wanted.get(container.name)));
  const changed = after.filter((container, index) => container !== before[index]);
  if (changed.length === 0) return pod;
  if (changed.includes(undefined)) return undefined;
  const all = after as Container[];
  const resized: Pod = {
    ...pod,
    spec: {
      ...spec,
      containers: all.slice(initContainers.length),
      ...(initContainers.length > 0 ? { initContainers: all.slice(0, initContainers.length) } : {}),
    },
  };
  return podQosClass(resized) === podQosClass(pod) ? resized : undefined;
}

/** Returns undefined if the container would have to restart. */
function withAmounts(container: Container, wanted: Resources | undefined): Container | undefined {
  const { resources } = container;
  const { limits, requests } = completed(wanted);
  const next = {
    ...resources,
    limits: { ...resources?.limits, ...limits },
    requests: { ...resources?.requests, ...requests },
  };
  const changed = ['cpu', 'memory'].filter(
    (name) =>
      isOther(next.limits[name], resources?.limits?.[name]) ||
      isOther(next.requests[name], resources?.requests?.[name]),
  );
  if (changed.length === 0) return container;
  return resizeNeedsRestart(container, changed) ? undefined : { ...container, resources: next };
}

function isOther(amount: string | undefined, before: string | undefined): boolean {
  if (amount === undefined || before === undefined || amount === before) return amount !== before;
  return compareQuantities(parseQuantity(amount), parseQuantity(before)) !== 0;
}
