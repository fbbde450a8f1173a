// Sums up for a user which of the pods that a command stops would lose their database.
import type { Pod } from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { append } from '../../../core/base/pure/lists.ts';
import { abbreviatedList } from '../../../core/volume-copy/plan/tar-messages.ts';
import { locationText, type DataOutside } from '../../catalog/plan/data/data-outside.ts';
import { reasonsAgainstStop, type StopReason } from './stop-reasons.ts';

export interface PodWithDataOutside {
  readonly pod: Pod;
  readonly outside: DataOutside;
  /** The workload accepts the finding. That silences a warning, and never allows a stop. */
  readonly isAccepted: boolean;
  /** A look at the pod's PVCs has confirmed the finding. */
  readonly isConfirmed?: boolean;
}

export interface StopLosses {
  /** What the user has to confirm. */
  readonly losses: readonly string[];
  /** The losses that rest on a guess. */
  readonly warnings: readonly string[];
}

/** Ends each text, as it ends the same finding of `lint`. */
export const DATA_NOT_ON_PVC_TAG = '[data-not-on-pvc]';

/** Completes the message of a loss, unless a look has confirmed it. */
export const basisText = ({ isConfirmed }: PodWithDataOutside) =>
  isConfirmed ? '' : ' (only the manifests were judged, not the files on the PVC)';

export function stopLossesOf(found: readonly PodWithDataOutside[]): StopLosses {
  const alike = new Map<string, { finding: PodWithDataOutside; reason: StopReason }[]>();
  for (const finding of found) {
    const { pod, outside, isAccepted, isConfirmed = false } = finding;
    const [reason] = reasonsAgainstStop({ pod, outside }, ['data-not-on-pvc']);
    if (!reason || (reason.isGuess && isAccepted)) continue;
    const key = `${namespaceOf(pod)} ${outside.isCertain} ${isConfirmed} ${locationText(outside)}`;
    append(alike, key, { finding, reason });
  }
  const losses: string[] = [];
  const warnings: string[] = [];
  for (const [first, ...others] of alike.values()) {
    const { message, action, isGuess } = first!.reason;
    const names = abbreviatedList(others.map(({ finding }) => nameOf(finding.pod)));
    const same = names && `. The same holds for ${names}`;
    const basis = isGuess ? '' : basisText(first!.finding);
    const text = `${message}${basis}${same}. To keep the data, ${action} ${DATA_NOT_ON_PVC_TAG}`;
    (isGuess ? warnings : losses).push(text);
  }
  return { losses, warnings };
}
