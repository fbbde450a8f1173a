// Finds the PVCs that exist after the upgrade, but do not survive a rollback.
import { nameOf } from '../../../../core/api/meta/object.ts';
import { append } from '../../../../core/base/pure/lists.ts';
import type { Change, Rule } from '../change.ts';
import { keepAnnotationCommands } from '../commands.ts';
import { isDeletedOrReplaced } from '../effect/outcome.ts';
import type { Problem } from '../finding.ts';
import { identityOf, kindAndNameOf, listText } from '../object-names.ts';

export const pvcDeletedOnRollback: Rule = (change) => {
  const { effect, deployer, renders } = change;
  if (renders.release === undefined) return [];
  // Objects that the deployer refuses to adopt are skipped, because the remedy for that refusal
  // already protects them.
  const adopted = new Set(effect.refusals.map(({ object }) => effect.outcomeOf(object)));
  const survivors = [...effect.outcomes.values()].filter(
    (outcome) =>
      outcome.object.kind === 'PersistentVolumeClaim' && /^(update|leave)$/.test(outcome.action),
  );
  const ofSurvivors = survivors.flatMap((survivor): Problem[] => {
    const { object } = survivor;
    const outcome = change.rollback().outcomeOf(object);
    const cause = outcome && isDeletedOrReplaced(outcome) ? outcome.cause : undefined;
    if (!cause || (cause.is === 'removed' && adopted.has(survivor))) return [];
    const why = 'of' in cause ? `because of ${kindAndNameOf(cause.of)}` : 'as a hook';
    const message = `This PVC survives the upgrade, but ${deployer.name} deletes it in a rollback, ${cause.is === 'removed' ? 'because the previous version does not have it' : why}.`;
    const step =
      cause.is === 'removed'
        ? { how: 'Keep the PVC:', commands: keepAnnotationCommands(object, change) }
        : { how: 'Take a backup, and do not upgrade with --rollback-on-failure or --atomic.' };
    return [{ severity: 'warning', object, message, steps: [step] }];
  });
  return [...ofSurvivors, ...ofNewMembers(change)];
};

/**
 * Finds the PVCs of new members that `whenScaled: Delete` removes, because rolling back a scale-up
 * is a scale-down.
 */
function ofNewMembers({ effect, rollback, after }: Change): Problem[] {
  const bySet = new Map<string, string[]>();
  for (const { object, action } of effect.outcomes.values()) {
    if (object.kind !== 'PersistentVolumeClaim' || action !== 'create') continue;
    const cause = rollback().outcomeOf(object)?.cause;
    if (cause?.is === 'scaled') append(bySet, identityOf(cause.of), nameOf(object));
  }
  return [...bySet].flatMap(([identity, claims]): Problem[] => {
    const object = after.objects.get(identity);
    const message = `A rollback removes the new members, and the retention policy (whenScaled: Delete) deletes ${listText(claims)} with them.`;
    const how =
      'Set persistentVolumeClaimRetentionPolicy.whenScaled to Retain in an upgrade before this one, or move the data off the new members before a rollback.';
    return object ? [{ severity: 'warning', object, message, steps: [{ how }] }] : [];
  });
}
