// Finds deleted custom resources with storage. Many operators make them the owners of their PVCs.
import { isDeleted, type Rule } from '../change.ts';
import { keepCommands } from '../commands.ts';
import { isBuiltIn } from '../object-names.ts';

const ASKS_FOR_STORAGE = /"(volumeClaimTemplates?|persistentVolumeClaim|storage|persistence)":[[{]/;

export const deletedByOperators: Rule = (change) => {
  return [...change.before.objects]
    .filter(([identity, object]) => !isBuiltIn(object) && !change.before.workloads.has(identity))
    .map(([, object]) => object)
    .filter((object) => isDeleted(object, change) && ASKS_FOR_STORAGE.test(JSON.stringify(object)))
    .map((object) => ({
      severity: 'warning',
      object,
      message: `The new version does not have this ${object.kind}, which asks for storage. Its operator may delete the PVCs with it.`,
      steps: [
        { how: 'If its data is still needed, keep it:', commands: keepCommands(object, change) },
      ],
    }));
};
