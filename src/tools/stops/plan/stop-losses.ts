// Sums up for a user which of the pods that a command stops would lose their database.
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { append } from '../../../core/base/pure/lists.ts';
import { abbreviatedList } from '../../../core/volume-copy/plan/tar-messages.ts';
import { locationText } from '../../catalog/plan/data/data-outside.ts';
import { actionsOn, type PodWithDataOutside } from './finding-states.ts';
import { lossOnStop } from './lost-data.ts';

interface StopLosses {
  /** What the user has to confirm. */
  readonly losses: readonly string[];
  /** The losses that need no confirmation. */
  readonly warnings: readonly string[];
}

/** Ends each text, as it ends the same finding of `lint`. */
export const DATA_NOT_ON_PVC_TAG = '[data-not-on-pvc]';

/** Completes the message of a loss, unless a look has confirmed it. */
export const basisText = ({ look }: PodWithDataOutside) =>
  look === 'absent' ? '' : ' (only the manifests were judged, not the files on the PVC)';

export function stopLossesOf(
  found: readonly PodWithDataOutside[],
  command: 'stop' | 'edit' | 'delete' | 'move' = 'stop',
): StopLosses {
  const alike = new Map<string, PodWithDataOutside[]>();
  for (const finding of found) {
    const { pod, outside } = finding;
    const action = actionsOn(finding)[command];
    const key = `${namespaceOf(pod)} ${action} ${basisText(finding)} ${locationText(outside)}`;
    if (action !== 'none') append(alike, key, finding);
  }
  const losses: string[] = [];
  const warnings: string[] = [];
  for (const [first, ...others] of alike.values()) {
    const { message, action, isGuess } = lossOnStop(first!.pod, first!.outside);
    const names = abbreviatedList(others.map(({ pod }) => nameOf(pod)));
    const same = names && `. The same holds for ${names}`;
    const basis = isGuess ? '' : basisText(first!);
    const text = `${message}${basis}${same}. To keep the data, ${action} ${DATA_NOT_ON_PVC_TAG}`;
    (actionsOn(first!)[command] === 'warn' ? warnings : losses).push(text);
  }
  return { losses, warnings };
}
