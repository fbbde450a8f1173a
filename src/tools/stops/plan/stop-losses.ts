// Sums up for a user which of the pods that a command stops would lose their database.
import type { Pod } from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { append } from '../../../core/base/pure/lists.ts';
import { abbreviatedList } from '../../../core/volume-copy/plan/tar-messages.ts';
import type { DataOutside } from '../../catalog/plan/data/data-outside.ts';
import { whereText } from './lost-data.ts';
import { reasonsAgainstStop, type StopReason } from './stop-reasons.ts';

export interface PodWithDataOutside {
  readonly pod: Pod;
  readonly outside: DataOutside;
  /** The workload accepts the finding. That silences a warning, and never allows a stop. */
  readonly isAccepted: boolean;
}

export interface StopLosses {
  /** What the user has to confirm. */
  readonly losses: readonly string[];
  /** The losses that rest on a guess. */
  readonly warnings: readonly string[];
}

/** Ends each text, as it ends the same finding of `lint`. */
export const DATA_NOT_ON_PVC_TAG = '[data-not-on-pvc]';

export function stopLossesOf(found: readonly PodWithDataOutside[]): StopLosses {
  const alike = new Map<string, { pod: Pod; reason: StopReason }[]>();
  for (const { pod, outside, isAccepted } of found) {
    const [reason] = reasonsAgainstStop({ pod, outside }, ['data-not-on-pvc']);
    if (!reason || (reason.isGuess && isAccepted)) continue;
    append(alike, `${namespaceOf(pod)} ${outside.isCertain} ${whereText(outside)}`, {
      pod,
      reason,
    });
  }
  const losses: string[] = [];
  const warnings: string[] = [];
  for (const [first, ...others] of alike.values()) {
    const { message, action, isGuess } = first!.reason;
    const names = abbreviatedList(others.map(({ pod }) => nameOf(pod)));
    const same = names && `. The same holds for ${names}`;
    const text = `${message}${same}. To keep the data, ${action} ${DATA_NOT_ON_PVC_TAG}`;
    (isGuess ? warnings : losses).push(text);
  }
  return { losses, warnings };
}
