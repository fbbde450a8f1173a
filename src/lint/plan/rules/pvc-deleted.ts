// Finds the PVCs that an upgrade deletes, directly or through the retention policy of a set.
import type { AnySet } from '../../../api/ordinal/any-set.ts';
import { objectsOfKind } from '../application.ts';
import { isDeleted, type Change, type Rule } from '../change.ts';
import { keepCommand, stopCommands } from '../commands.ts';
import type { Problem } from '../finding.ts';
import { identityOf, isBuiltIn, listText } from '../object-names.ts';
import type { Workload } from '../workload.ts';

export const pvcDeleted: Rule = (change) => {
  const { before, renders } = change;
  const deleter = renders.release === undefined ? 'a tool that prunes' : 'Helm';
  const claims = objectsOfKind(before, 'PersistentVolumeClaim')
    .filter((claim) => isDeleted(claim, change))
    .map((object): Problem => ({
      severity: 'error',
      object,
      message: `The new version does not have this PVC, so ${deleter} deletes it, and with most storage classes also its data.`,
      steps: [{ how: 'Keep the PVC:', commands: [keepCommand(object, change)] }],
      solved: {},
    }));
  const sets = [...before.workloads.values()].flatMap(
    (old) => deletedWithSet(old, change) ?? deletedByScaling(old, change) ?? [],
  );
  return [...claims, ...sets, ...deletedByOperators(change)];
};

const ASKS_FOR_STORAGE = /"(volumeClaimTemplates?|persistentVolumeClaim|storage|persistence)":[[{]/;

/** Many operators make a custom resource the owner of its PVCs. */
function deletedByOperators(change: Change): Problem[] {
  return [...change.before.objects]
    .filter(([identity, object]) => !isBuiltIn(object) && !change.before.workloads.has(identity))
    .map(([, object]) => object)
    .filter((object) => isDeleted(object, change) && ASKS_FOR_STORAGE.test(JSON.stringify(object)))
    .map((object) => ({
      severity: 'warning',
      object,
      message: `The new version does not have this ${object.kind}, which asks for storage. Its operator may delete the PVCs with it.`,
      steps: [
        { how: 'If its data is still needed, keep it:', commands: [keepCommand(object, change)] },
      ],
    }));
}

const ownClaims = ({ disks }: Workload) =>
  disks.flatMap(({ template, claims }) => (template ? claims : []));

function deletedWithSet(old: Workload, change: Change): Problem | undefined {
  const { object } = old;
  const claims = ownClaims(old);
  if (!old.deletesClaims || claims.length === 0 || !isDeleted(object, change)) return undefined;
  return {
    severity: 'error',
    object,
    message: `The new version does not have this set, and its retention policy (whenDeleted: Delete) deletes ${listText(claims)} with it.`,
    steps: [{ how: 'Delete the set and its pods without the PVCs:', commands: stopCommands(old) }],
    solved: {},
  };
}

function deletedByScaling(old: Workload, { after }: Change): Problem | undefined {
  const next = after.workloads.get(identityOf(old.object));
  const policy = (next?.object as AnySet | undefined)?.spec?.persistentVolumeClaimRetentionPolicy;
  if (!next || policy?.whenScaled !== 'Delete' || old.replicas === 0) return undefined;
  const staying = new Set(next.replicas === 0 ? [] : next.members);
  const claims = old.disks.flatMap(({ template, claims: names }) =>
    names.filter((_, index) => template && !staying.has(old.members[index] ?? '')),
  );
  if (claims.length === 0) return undefined;
  const how = `Keep ${old.replicas} replicas, or set persistentVolumeClaimRetentionPolicy.whenScaled to Retain.`;
  const message = `The upgrade removes members, and the retention policy (whenScaled: Delete) deletes ${listText(claims)} with them.`;
  return { severity: 'error', object: next.object, message, steps: [{ how }] };
}
