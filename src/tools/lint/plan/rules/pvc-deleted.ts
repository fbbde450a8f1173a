// Reports the PVCs that an upgrade deletes, whatever the cause.
import { isBuiltIn } from '../../../../core/api/meta/built-in.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { append } from '../../../../core/base/pure/lists.ts';
import type { Workload } from '../../../catalog/plan/data/workload.ts';
import { objectsOfKind } from '../application.ts';
import { isDeleted, type Change, type Rule } from '../change.ts';
import { keepAnnotationCommands, stopCommands } from '../commands.ts';
import {
  deletionText,
  deletionOutcomesOf,
  isDeletedAsHook,
  preventionSteps,
  severityOf,
} from '../deletions.ts';
import type { ObjectOutcome } from '../effect/outcome.ts';
import type { Problem } from '../finding.ts';
import { identityOf, kindAndNameOf, listText } from '../object-names.ts';

const KIND = 'PersistentVolumeClaim';

export const pvcDeleted: Rule = (change) => {
  const single: ObjectOutcome[] = [];
  const bySet = new Map<string, ObjectOutcome[]>();
  for (const outcome of [...deletionOutcomesOf(change, KIND), ...recreatedHooks(change)]) {
    const { cause } = outcome;
    const set = cause?.is === 'scaled' || cause?.is === 'dependent' ? identityOf(cause.of) : '';
    if (change.before.workloads.get(set)?.members.length) append(bySet, set, outcome);
    else single.push(outcome);
  }
  const sets = [...bySet].flatMap(([identity, outcomes]) => {
    const old = change.before.workloads.get(identity);
    return old ? deletedByPolicy(old, outcomes, change) : [];
  });
  return [
    ...single.map((outcome) => deletedClaim(outcome, change)),
    ...sets,
    ...deletedByOperators(change),
  ];
};

const usersOf = (claim: KubernetesObject, { users }: Change['before']) =>
  users.get(`${namespaceOf(claim)}/${nameOf(claim)}`) ?? [];

/**
 * Finds PVCs that are upgrade hooks, which Helm deletes and recreates. The simulated installation
 * does not create them, but the pods that mount them show that they exist.
 */
function recreatedHooks({ before, after, effect, renders }: Change): ObjectOutcome[] {
  return objectsOfKind(after, KIND)
    .filter((claim) => !renders.live && isDeletedAsHook(claim))
    .filter((claim) => ['create', 'skip'].includes(effect.outcomeOf(claim)?.action ?? ''))
    .filter((claim) => usersOf(claim, before).length > 0)
    .map((object) => ({ action: 'replace', object, cause: { is: 'hook' } }));
}

/**
 * If all these PVCs have retained volumes, returns a sentence that says so, with a leading space.
 * Otherwise returns an empty string.
 */
function retentionText(outcomes: readonly Pick<ObjectOutcome, 'retained'>[]): string {
  const names = outcomes.flatMap(({ retained }) => (retained ? nameOf(retained) : []));
  if (names.length < outcomes.length) return '';
  const volumes =
    names.length === 1
      ? `PersistentVolume ${names[0]} is`
      : `PersistentVolumes ${listText(names)} are`;
  return ` Here the data stays, because the ${volumes} retained. A new PVC cannot bind a volume while it is released.`;
}

function deletedClaim(outcome: ObjectOutcome, change: Change): Problem {
  const { object, cause, retained } = outcome;
  const message = retained
    ? `${deletionText(outcome, change)}.${retentionText([outcome])}`
    : `${deletionText(outcome, change)}, and with most storage classes also its data.`;
  // A PVC that is itself a hook, and that only other hooks use, is just scratch space.
  const wasHook = isDeletedAsHook(change.applied.objects.get(identityOf(object)) ?? object);
  const isScratch = cause?.is === 'hook' && wasHook && usersOf(object, change.before).length === 0;
  const severity = isScratch || retained ? 'warning' : severityOf(outcome, change);
  const owner = usersOf(object, change.after).find(
    ({ deletesClaims, disks }) =>
      deletesClaims &&
      disks.some((volume) => volume.template && volume.claims.includes(nameOf(object))),
  );
  const remedy = preventionSteps(outcome, change);
  if (!owner) return { severity, object, message, ...remedy };
  const how = `First set persistentVolumeClaimRetentionPolicy.whenDeleted of ${kindAndNameOf(owner.object)} to Retain. Otherwise a rollback deletes the PVC with that set.`;
  return { severity, object, message, steps: [{ how }, ...remedy.steps] };
}

/** `claims` are the names of the PVCs that the new version of the set deletes. */
export function scaleDownProblem(
  object: AnySet,
  claims: readonly string[],
  change: Change,
): Problem {
  const old: AnySet | undefined = change.before.objects.get(identityOf(object));
  const [before, after] = [old, object].map((set) => set?.spec?.ordinals ?? {});
  const ordinals = jsonEqual(before, after) ? '' : ' and the present spec.ordinals';
  const replicas = old?.spec?.replicas ?? 1;
  const isCause = ordinals !== '' || replicas > (object.spec?.replicas ?? 1);
  const first = isCause ? `Keep ${replicas} replicas${ordinals}, or set` : 'Set';
  const how = `${first} persistentVolumeClaimRetentionPolicy.whenScaled to Retain.`;
  const outcomes = claims.map((name) => {
    const metadata = { name, namespace: namespaceOf(object) };
    return change.effect.outcomeOf({ apiVersion: 'v1', kind: KIND, metadata }) ?? {};
  });
  const retention = retentionText(outcomes);
  const message = `The upgrade removes members, and the retention policy (whenScaled: Delete) deletes ${listText(claims)} with them.${retention}`;
  const severity = retention ? 'warning' : 'error';
  return { severity, object, message, steps: [{ how }], isOfScaleDown: true };
}

function deletedByPolicy(
  old: Workload,
  outcomes: readonly ObjectOutcome[],
  change: Change,
): Problem {
  const names = outcomes.map(({ object }) => nameOf(object));
  const ofSet = change.effect.outcomeOf(old.object);
  if (outcomes[0]?.cause?.is === 'scaled' || !ofSet) {
    const object = change.after.objects.get(identityOf(old.object)) ?? old.object;
    return scaleDownProblem(object, names, change);
  }
  const claims = listText(names);
  const retention = retentionText(outcomes);
  const message = `${deletionText(ofSet, change)}. Its retention policy (whenDeleted: Delete) deletes ${claims} with it.${retention}`;
  const severity = retention ? 'warning' : severityOf(ofSet, change);
  const problem = { severity, object: old.object, message };
  if (ofSet.cause?.is !== 'removed') return { ...problem, ...preventionSteps(ofSet, change) };
  const how = 'Delete the set and its pods without the PVCs:';
  return { ...problem, steps: [{ how, commands: stopCommands(old) }], solved: {} };
}

const ASKS_FOR_STORAGE = /"(volumeClaimTemplates?|persistentVolumeClaim|storage|persistence)":[[{]/;

/**
 * Finds deleted custom resources with storage. Many operators make them the owners of their PVCs.
 */
const deletedByOperators: Rule = (change) => {
  return [...change.before.objects]
    .filter(([identity, object]) => !isBuiltIn(object) && !change.before.workloads.has(identity))
    .map(([, object]) => object)
    .filter((object) => isDeleted(object, change) && ASKS_FOR_STORAGE.test(JSON.stringify(object)))
    .map((object) => ({
      severity: 'warning',
      object,
      message: `The new version does not have this ${object.kind}, which asks for storage. Its operator may delete the PVCs with it.`,
      steps: [
        {
          how: 'If its data is still needed, keep it:',
          commands: keepAnnotationCommands(object, change),
        },
      ],
    }));
};
