// Finds the PVCs that survive the upgrade, but not a rollback after it.
import type { Rule } from '../change.ts';
import { keepCommand } from '../commands.ts';
import { destroys } from '../effect/outcome.ts';
import type { Problem } from '../finding.ts';
import { labelOf } from '../object-names.ts';

export const pvcDeletedOnRollback: Rule = (change) => {
  const { effect, deployer, renders } = change;
  if (renders.release === undefined) return [];
  // The remedy for a foreign object protects it.
  const adopted = new Set(effect.refusals.map(({ object }) => effect.outcomeOf(object)));
  const survivors = [...effect.outcomes.values()].filter(
    (one) => one.object.kind === 'PersistentVolumeClaim' && /^(update|leave)$/.test(one.action),
  );
  return survivors.flatMap((survivor): Problem[] => {
    const { object } = survivor;
    const outcome = change.rollback().outcomeOf(object);
    const cause = outcome && destroys(outcome) ? outcome.cause : undefined;
    if (!cause || (cause.is === 'removed' && adopted.has(survivor))) return [];
    const why = 'of' in cause ? `because of ${labelOf(cause.of)}` : 'as a hook';
    const message = `This PVC survives the upgrade, but ${deployer.name} deletes it in a rollback, ${cause.is === 'removed' ? 'because the previous version does not have it' : why}.`;
    const step =
      cause.is === 'removed'
        ? { how: 'Keep the PVC:', commands: [keepCommand(object, change)] }
        : { how: 'Take a backup, and do not upgrade with --rollback-on-failure or --atomic.' };
    return [{ severity: 'warning', object, message, steps: [step] }];
  });
};
