// Recognizes a hold: the pod whose anti-affinity keeps a workload's pods from being scheduled while
// `ordinal restore` writes their PVCs.
import type { Pod } from '../generated/types.ts';
import { matches, selectorFromObject } from '../meta/labels.ts';

export const HOLD = 'ordinal.dev/hold';

export const isHold = ({ metadata }: Pod) => metadata.labels?.[HOLD] !== undefined;

export function holdSelects({ spec }: Pod, { metadata }: Pod): boolean {
  const [term] =
    spec?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  return !!term && matches(selectorFromObject(term.labelSelector), metadata.labels);
}
