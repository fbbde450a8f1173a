// What may change of a running container's resources, and what it takes: for the server that checks
// a resize, the node that does it, and controllers that ask for it.
import type { Container, ResourceRequirements } from '../../generated/types.ts';

type Resources = ResourceRequirements | undefined;

const AMOUNTS = ['requests', 'limits'] as const;
const COMPUTE: ReadonlySet<string> = new Set(['cpu', 'memory']);

/** The lists of amounts from which one was taken away, which no resize can do. */
export function removals(now: Resources, before: Resources): (typeof AMOUNTS)[number][] {
  return AMOUNTS.filter((field) =>
    Object.keys(before?.[field] ?? {}).some((name) => now?.[field]?.[name] === undefined),
  );
}

/** Amounts without the two that a resize may change. */
export function withoutCompute(resources: Resources): object {
  const rest = (amounts: Readonly<Record<string, string>> = {}) =>
    Object.fromEntries(Object.entries(amounts).filter(([name]) => !COMPUTE.has(name)));
  return { requests: rest(resources?.requests), limits: rest(resources?.limits) };
}

/** True when the container has to restart to get other amounts of these. */
export function mustRestart({ resizePolicy = [] }: Container, changed: readonly string[]): boolean {
  return resizePolicy.some(
    ({ resourceName, restartPolicy }) =>
      restartPolicy === 'RestartContainer' && changed.includes(resourceName),
  );
}
