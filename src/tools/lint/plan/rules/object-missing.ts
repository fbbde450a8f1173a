// Finds objects that pods need, and that the upgrade deletes or never creates.
import type { Secret } from '../../../../core/api/generated/types.ts';
import { isBuiltIn } from '../../../../core/api/meta/built-in.ts';
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import {
  allContainers,
  objectInNamespaceOf,
  podWorkloadOf,
  type Workload,
} from '../../../catalog/plan/data/workload.ts';
import { isHook, type Application } from '../application.ts';
import type { Change, Rule } from '../change.ts';
import { valuesOf } from '../credentials.ts';
import {
  deletionText,
  isConditional,
  shortKindOf,
  rootDeletionOf,
  preventionSteps,
} from '../deletions.ts';
import { runsScript } from '../effect/hook-script.ts';
import type { ObjectOutcome } from '../effect/outcome.ts';
import type { Problem } from '../finding.ts';
import { identityOf, kindAndNameOf } from '../object-names.ts';
import { referencesOf } from '../references.ts';
import { deletedSecrets } from './secret-regenerated.ts';

export const objectMissing: Rule = (change) => [...missingObjects(change), ...missingKeys(change)];

const missingObjects: Rule = (change) => {
  const { after, effect, renders } = change;
  if (!renders.previous) return [];
  const ofInstallation = new Map(
    (renders.upgraded ? renders.current : []).map((object) => [identityOf(object), object]),
  );
  const missing = new Map<string, [ObjectOutcome, Workload]>();
  for (const workload of after.workloads.values()) {
    if (effect.outcomeOf(workload.object)?.cause?.is === 'dependent') continue;
    for (const { identity } of referencesOf(workload).filter(({ isOptional }) => !isOptional)) {
      const object = ofInstallation.get(identity);
      const outcome = effect.outcomes.get(identity) ?? (object && { action: 'skip', object });
      if (outcome && isMissing(outcome, change)) missing.set(identity, [outcome, workload]);
    }
  }
  if (missing.size === 0) return [];
  for (const { object } of deletedSecrets(change)) missing.delete(identityOf(object));
  const texts = [...after.objects.values()].flatMap(namesMadeBy);
  const made = new Set(texts.join(' ').split(/[^\w.-]+/));
  return [...missing.values()].map(([outcome, user]) => {
    const mayBeMade = made.has(nameOf(outcome.object));
    return problemOf(outcome, user, { change, mayBeMade });
  });
};

function isMissing(outcome: ObjectOutcome, change: Change): boolean {
  const { action, object } = outcome;
  // Other rules report a deleted PVC, and objects that are deleted with a Namespace.
  const isReported =
    object.kind === 'PersistentVolumeClaim' ||
    rootDeletionOf(outcome, change).object.kind === 'Namespace';
  if (action === 'delete') return !isReported;
  // If the previous version did not create the object either, it must come from somewhere else.
  const wasSkipped = change.applied.objects.has(identityOf(object)) && !change.renders.live;
  return action === 'skip' && !wasSkipped;
}

/**
 * Returns the texts of a script or a custom resource. If they mention an object's name, the script
 * or the operator may create that object.
 */
function namesMadeBy(object: KubernetesObject): string[] {
  if (runsScript(object)) {
    return allContainers(podWorkloadOf(object)).flatMap(({ command = [], args = [], env = [] }) => [
      ...command,
      ...args,
      ...env.map(({ value = '' }) => value),
    ]);
  }
  return isBuiltIn(object) || object.kind === 'OrdinalSet' ? [] : [JSON.stringify(object)];
}

function problemOf(
  outcome: ObjectOutcome,
  user: Workload,
  { change, mayBeMade }: { change: Change; mayBeMade: boolean },
): Problem {
  const { object, action, cause } = outcome;
  const severity = mayBeMade || isConditional(outcome, change) ? 'warning' : 'error';
  const unless = mayBeMade ? ', unless an operator or a Job creates it' : '';
  const effect = `New pods of ${kindAndNameOf(user.object)} cannot start without it${unless}.`;
  if (action === 'delete') {
    const message = `${deletionText(outcome, change)}. ${effect}`;
    return { severity, object, message, ...preventionSteps(outcome, change) };
  }
  const noun = shortKindOf(object);
  const why =
    cause?.is === 'hook'
      ? `This ${noun} is a hook that ${cause.by ?? 'Helm'} deletes after it has run`
      : isHook(object)
        ? `This ${noun} is a hook that does not run in an upgrade, so it is never created`
        : `The chart renders this ${noun} only for an installation, so the upgrade never creates it`;
  const how = `Create the ${noun} before the upgrade. If it takes the place of another one, give it the content of that.`;
  return { severity, object, message: `${why}. ${effect}`, steps: [{ how }] };
}

/** Finds keys that are removed from a Secret while pods read them. */
const missingKeys: Rule = ({ before, after }) => {
  const problems = new Map<string, Problem>();
  for (const workload of after.workloads.values()) {
    for (const { valueFrom } of allContainers(workload).flatMap(({ env = [] }) => env)) {
      const { name, key = '', optional } = valueFrom?.secretKeyRef ?? {};
      const secretIn = (application: Application) =>
        objectInNamespaceOf<Secret>(application, workload, ['Secret', name]);
      const [old, object] = name && !optional ? [secretIn(before), secretIn(after)] : [];
      if (!old || !object || !valuesOf(old).has(key) || valuesOf(object).has(key)) continue;
      // Some tools leave a key in the cluster when it is removed from `stringData`.
      problems.set(`${identityOf(object)} ${key}`, {
        severity: 'warning',
        object,
        message: `The new version of this Secret does not have the key ${key}. New pods of ${kindAndNameOf(workload.object)} cannot start without it.`,
        steps: [{ how: 'Keep the key, or change the workload in the same upgrade.' }],
      });
    }
  }
  return [...problems.values()];
};
