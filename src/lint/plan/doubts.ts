// What follows when the previous chart was rendered with values that it does not read.
import { applicationOf } from './application.ts';
import type { Change } from './change.ts';
import type { Problem } from './finding.ts';
import { identityOf } from './object-names.ts';
import { nextContainer } from './successors.ts';

/** The installed release probably differs from the render that stands for it. */
export const doubtsPrevious = ({ renders }: Change) =>
  (renders.unreadValues?.byPrevious.length ?? 0) > 0;

/**
 * The value that switches persistence on is often among those that were renamed. In this change,
 * the workloads that seem to get their first PVC already had it, with their old images.
 */
export function withAssumedDisks(change: Change): Change | undefined {
  const { before, after } = change;
  const assumed = [...before.workloads].flatMap(([identity, old]) => {
    const next = after.workloads.get(identity);
    if (!next || old.disks.length > 0 || next.disks.length === 0) return [];
    const containers = next.pod.containers?.map((one) => ({
      ...one,
      image: nextContainer(one, old)?.image ?? one.image,
    }));
    const { spec } = next.object as { spec?: { template?: object } };
    const template = { ...spec?.template, spec: { ...next.pod, containers } };
    return { ...next.object, spec: { ...spec, template } };
  });
  if (assumed.length === 0) return undefined;
  const identities = new Set(assumed.map(identityOf));
  const others = [...before.objects.values()].filter(
    (one) => !identities.has(identityOf(one)) && !before.workloads.has(identityOf(one)),
  );
  return { ...change, before: applicationOf([...others, ...assumed]) };
}

/** No command may rest on a render that is in doubt. */
export function withoutCommands(problem: Problem): Problem {
  const { solved: _solved, steps, ...rest } = problem;
  if (!steps.some(({ commands }) => commands)) return problem;
  const how = 'Give the installed values with --previous-values to get the commands for this.';
  return { ...rest, steps: [...steps.filter(({ commands }) => !commands), { how }] };
}
