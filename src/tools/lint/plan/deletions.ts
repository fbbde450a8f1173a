// Explains why an upgrade deletes an object, and how to keep the object.
import { hookEventsOf } from '../../../core/api/helm-hooks.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { SYNC_OPTIONS } from '../../owners/plan/deployers.ts';
import type { Change } from './change.ts';
import { keepAnnotationCommands } from './commands.ts';
import { appliesHooks, RECENT_HELM } from './effect/helm-versions.ts';
import { deletionPoliciesOf } from './effect/helm.ts';
import { isDeletedOrReplaced, type ObjectOutcome } from './effect/outcome.ts';
import type { Problem } from './finding.ts';
import { identityOf, kindAndNameOf } from './object-names.ts';
import { fieldsText, rejectedFields } from './rejected-fields.ts';

const SHORT_KINDS: Readonly<Record<string, string>> = {
  PersistentVolumeClaim: 'PVC',
  CustomResourceDefinition: 'CRD',
  StatefulSet: 'set',
  OrdinalSet: 'set',
};

export const shortKindOf = ({ kind }: KubernetesObject) => SHORT_KINDS[kind] ?? kind;

/** The outcomes in which an object of a built-in kind is deleted or replaced. */
export const deletionOutcomesOf = ({ effect }: Change, kind: string) =>
  [...effect.outcomes.values()].filter(
    (outcome) => outcome.object.kind === kind && isDeletedOrReplaced(outcome),
  );

/**
 * Returns the root deletion that causes this one through ownership, or `outcome` itself if there is
 * none.
 */
export function rootDeletionOf(outcome: ObjectOutcome, { effect }: Change): ObjectOutcome {
  const seen = new Set([outcome]);
  for (const { cause } of seen) {
    const parent = cause?.is === 'dependent' ? effect.outcomeOf(cause.of) : undefined;
    if (parent) seen.add(parent);
  }
  return [...seen].at(-1) ?? outcome;
}

/**
 * A deletion is only a warning if it is conditional, or if a script performs it, because the
 * manifests do not show whether a script's conditions hold.
 */
export const severityOf = (outcome: ObjectOutcome, change: Change): Problem['severity'] =>
  rootDeletionOf(outcome, change).cause?.is === 'script' || isConditional(outcome, change)
    ? 'warning'
    : 'error';

/**
 * Whether the deletion may not happen, because it needs a manual action or depends on something
 * outside the manifests.
 */
export function isConditional(outcome: ObjectOutcome, change: Change): boolean {
  const { cause } = rootDeletionOf(outcome, change);
  return cause?.is === 'removed' && cause.condition !== undefined;
}

/**
 * Describes why the object is deleted. The sentence has no full stop, and ends with "deletes it"
 * and any condition.
 */
export function deletionText(outcome: ObjectOutcome, change: Change): string {
  const { object, cause, action } = outcome;
  const noun = shortKindOf(object);
  const deleter = change.deployer.name;
  if (cause?.is === 'dependent') {
    return `The upgrade ${isConditional(outcome, change) ? 'may delete' : 'deletes'} ${kindAndNameOf(cause.of)}, to which this ${noun} belongs, so Kubernetes deletes it`;
  }
  if (cause?.is === 'script') {
    return `The script of the hook ${kindAndNameOf(cause.of)} names this ${noun}, and probably deletes it`;
  }
  if (cause?.is === 'hook') {
    const when = action === 'replace' ? 'creates it anew in each upgrade, and first ' : '';
    return `This ${noun} is a hook, so ${cause.by ?? deleter} ${when}deletes it`;
  }
  if (cause?.is === 'forced') {
    const { rejection, by, setting } = cause;
    return rejection
      ? `The upgrade changes what is immutable: ${fieldsText(object, rejectedFields(object, rejection))}. Because of ${setting}, ${by} creates this ${noun} anew, and first deletes it`
      : `Because of ${setting}, ${by} creates this ${noun} anew in each sync, and first deletes it`;
  }
  const { text = `${whyItLeaves(object, change)}, so ${deleter} deletes it`, condition } =
    cause?.is === 'removed' ? cause : {};
  return condition === undefined ? text : `${text} (${condition})`;
}

function whyItLeaves(object: KubernetesObject, { after, renders }: Change): string {
  const identity = identityOf(object);
  const noun = shortKindOf(object);
  const isIn = (objects: readonly KubernetesObject[] = []) =>
    objects.some(
      (other) => other.metadata.name === object.metadata.name && identityOf(other) === identity,
    );
  if (after.objects.has(identity)) {
    return `This ${noun} becomes a hook, which is not a part of the release`;
  }
  if (isIn(renders.crds)) return `This ${noun} moves to crds/, which is not a part of the release`;
  return renders.upgraded && isIn(renders.current)
    ? `The chart renders this ${noun} for an installation but not for an upgrade`
    : `The new version does not have this ${noun}`;
}

const runsInUpgrade = (object: KubernetesObject) =>
  hookEventsOf(object).some((event) => event.endsWith('-upgrade'));

/** Whether Helm deletes the object when it runs it as a hook of the upgrade. */
export const isDeletedAsHook = (object: KubernetesObject) =>
  runsInUpgrade(object) &&
  deletionPoliciesOf(object).some((policy) =>
    /^(before-hook-creation|hook-succeeded)$/.test(policy),
  );

/**
 * Returns advice if the new manifest would overwrite the annotation that protects the object from
 * deletion in a rollback.
 */
export function keepAnnotationObstacle(
  wanted: KubernetesObject,
  { deployer }: Change,
): string | undefined {
  const { annotations = {} } = wanted.metadata;
  const key = Object.keys(deployer.keepingAnnotations).find(
    (candidate) => candidate in annotations,
  );
  if (key === undefined || deployer.keeps(wanted)) return undefined;
  return `First make the chart set the annotation ${key} of ${kindAndNameOf(wanted)} to exactly "${deployer.keepingAnnotations[key]}". Otherwise a rollback deletes it.`;
}

/** The steps that prevent a deletion. */
export function preventionSteps(
  outcome: ObjectOutcome,
  change: Change,
): Pick<Problem, 'steps' | 'solved'> {
  const { object, cause } = rootDeletionOf(outcome, change);
  const name = object === outcome.object ? `the ${shortKindOf(object)}` : kindAndNameOf(object);
  if (cause?.is === 'script') {
    return {
      steps: [{ how: `Read the script of ${kindAndNameOf(cause.of)} before you upgrade.` }],
    };
  }
  if (cause?.is === 'forced') {
    const fields = cause.rejection ? 'keep the immutable fields as they are, and ' : '';
    return { steps: [{ how: `To keep ${name}, ${fields}remove ${cause.setting}.` }] };
  }
  // Helm 3 fails if a hook's object already exists, so keeping an object that becomes a hook is not
  // an option there.
  const isInTheWay = (hook: KubernetesObject) =>
    runsInUpgrade(hook) && !appliesHooks(change.renders.helmVersion ?? RECENT_HELM);
  const isHook = [object, outcome.object]
    .flatMap((one) => change.after.objects.get(identityOf(one)) ?? [])
    .some((candidate) => isDeletedAsHook(candidate) || isInTheWay(candidate));
  if (isHook || cause?.is !== 'removed') {
    const how = `No annotation keeps a hook. Change the chart or its values so that ${name} is no hook of an upgrade.`;
    return { steps: [{ how }] };
  }
  // If the dependent object is also removed from the manifests, it must be protected too, because
  // the deployer would delete it directly.
  const isRemovedToo =
    object !== outcome.object &&
    change.applied.objects.has(identityOf(outcome.object)) &&
    !change.after.objects.has(identityOf(outcome.object));
  const kept = isRemovedToo ? [object, outcome.object] : [object];
  const commands = kept.flatMap((one) => keepAnnotationCommands(one, change));
  const mayBeOfArgo = change.renders.release !== undefined && !change.renders.live;
  const note = mayBeOfArgo
    ? ` (if Argo CD deploys the chart, with ${SYNC_OPTIONS}=Prune=false instead)`
    : '';
  return { steps: [{ how: `Keep ${name}${note}:`, commands }], solved: {} };
}
