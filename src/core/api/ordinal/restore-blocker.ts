// Recognizes a blocker: the pod whose anti-affinity keeps a workload's pods from being scheduled
// while `ordinal restore` writes their PVCs.
import type { Pod } from '../generated/types.ts';
import { matches, selectorFromObject } from '../meta/labels.ts';

export const BLOCKER = 'ordinal.dev/blocker';

export const isBlocker = ({ metadata }: Pod) => metadata.labels?.[BLOCKER] !== undefined;

export function blockerSelects({ spec }: Pod, { metadata }: Pod): boolean {
  const [term] =
    spec?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  return !!term && matches(selectorFromObject(term.labelSelector), metadata.labels);
}
