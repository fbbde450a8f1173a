// The rules of in-place resizing, shared by the API server, the kubelet and controllers.
import type { Container, ResourceRequirements } from '../../generated/types.ts';

type Resources = ResourceRequirements | undefined;

const AMOUNTS = ['requests', 'limits'] as const;
const COMPUTE: ReadonlySet<string> = new Set(['cpu', 'memory']);

/**
 * Returns the names of the lists (`requests`, `limits`) that have lost an entry. A resize must not
 * remove entries.
 */
export function listsWithRemovedEntries(
  now: Resources,
  before: Resources,
): (typeof AMOUNTS)[number][] {
  return AMOUNTS.filter((field) =>
    Object.keys(before?.[field] ?? {}).some((name) => now?.[field]?.[name] === undefined),
  );
}

/** The resources other than CPU and memory, which a resize cannot change. */
export function withoutCpuAndMemory(resources: Resources): object {
  const rest = (amounts: Readonly<Record<string, string>> = {}) =>
    Object.fromEntries(Object.entries(amounts).filter(([name]) => !COMPUTE.has(name)));
  return { requests: rest(resources?.requests), limits: rest(resources?.limits) };
}

/** True if resizing one of the changed resources restarts the container. */
export function resizeNeedsRestart(
  { resizePolicy = [] }: Container,
  changed: readonly string[],
): boolean {
  return resizePolicy.some(
    ({ resourceName, restartPolicy }) =>
      restartPolicy === 'RestartContainer' && changed.includes(resourceName),
  );
}
