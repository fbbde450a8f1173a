// Recognizes a blocker: the pod whose anti-affinity keeps a workload's pods from being scheduled
// while `ordinal restore` writes their PVCs.
import type { Pod } from '../generated/types.ts';
import { matches, selectorFromObject } from '../meta/labels.ts';

export const RESTORE_BLOCKER_KEY = 'ordinal.dev/blocker';
/**
 * Marks the helper pod of a backup, which keeps stopped pods from being scheduled just as a blocker
 * does. The value is the backup's name.
 */
export const STOPS_FOR_BACKUP = 'ordinal.dev/stops-for-backup';

export const isRestoreBlockerPod = ({ metadata }: Pod) =>
  metadata.labels?.[RESTORE_BLOCKER_KEY] !== undefined;

export function blockerSelects({ spec }: Pod, { metadata }: Pod): boolean {
  const terms =
    spec?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  return terms.some((term) => matches(selectorFromObject(term.labelSelector), metadata.labels));
}
