// Sums up for a user which of the pods that a command stops would lose their database.
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { asLoss, asWarning, type Concern } from '../../../core/base/pure/concern.ts';
import { append } from '../../../core/base/pure/lists.ts';
import { abbreviatedList } from '../../../core/volume-copy/plan/tar-messages.ts';
import { locationText } from '../../catalog/plan/data/data-outside.ts';
import { actionsOn, type PodWithDataOutside } from './finding-states.ts';
import { lossOnStop } from './lost-data.ts';

const RULE = 'data-not-on-pvc';

/** Also true for the same finding of `lint`. */
export const isLostDatabase = ({ rule }: Concern) => rule === RULE;

/** Completes the message of a loss, unless a look has confirmed it. */
export const basisText = ({ look }: PodWithDataOutside) =>
  look === 'absent' ? '' : ' (only the manifests were judged, not the files on the PVC)';

/** A loss that needs no confirmation is a warning. */
export function stopLossesOf(
  found: readonly PodWithDataOutside[],
  command: 'stop' | 'edit' | 'delete' | 'move' = 'stop',
): Concern[] {
  const alike = new Map<string, PodWithDataOutside[]>();
  for (const finding of found) {
    const { pod, outside } = finding;
    const action = actionsOn(finding)[command];
    const key = `${namespaceOf(pod)} ${action} ${basisText(finding)} ${locationText(outside)}`;
    if (action !== 'none') append(alike, key, finding);
  }
  return [...alike.values()].map(([first, ...others]) => {
    const { message, remedy, isGuess } = lossOnStop(first!.pod, first!.outside);
    const names = abbreviatedList(others.map(({ pod }) => nameOf(pod)));
    const same = names && `. The same holds for ${names}`;
    const basis = isGuess ? '' : basisText(first!);
    const concernOf = actionsOn(first!)[command] === 'warn' ? asWarning : asLoss;
    return concernOf(RULE, `${message}${basis}${same}`, {
      object: `pod/${nameOf(first!.pod)}`,
      remedy: `To keep the data, ${remedy} [${RULE}]`,
    });
  });
}
