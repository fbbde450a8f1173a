// The steps that recreate a StatefulSet whose update is rejected, and what they do to its pods.
// `lint` and `plan` both print them.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import type { FieldChange } from '../../../core/api/meta/changed-fields.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { compareQuantities, parseQuantity } from '../../../core/api/meta/quantity.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { parsePodName } from '../../../core/api/ordinal/pod-identity.ts';
import type { Command } from '../../../core/base/pure/command.ts';
import { expandCommand, expandCommandsFor } from './expand-command.ts';
import { emptyDirWarning } from './replaced-empty-dirs.ts';
import { expansionObstacle, type KnownStorage } from './storage.ts';

interface Step {
  readonly how: string;
  readonly commands?: readonly Command[];
}

export interface Recreation {
  readonly old: AnySet;
  readonly wanted: AnySet;
  /** The changes of immutable fields. */
  readonly rejected: readonly FieldChange[];
  /** The names of the old set's pods. */
  readonly pods: readonly string[];
  /** The existing PVCs of a claim template. */
  readonly claimsOf: (template: string) => readonly PersistentVolumeClaim[];
  readonly storage: KnownStorage;
  /**
   * Whether the user can restart pods after the apply. A deployer such as Helm waits for the set
   * instead, so the steps before it must leave nothing to be done.
   */
  readonly allowsLaterSteps: boolean;
}

function kubectlNear(object: KubernetesObject, ...args: string[]): Command {
  const namespace = namespaceOf(object);
  return { program: 'kubectl', args: [...args, ...(namespace === '' ? [] : ['-n', namespace])] };
}

const labelOf = (object: KubernetesObject) => `${object.kind.toLowerCase()}/${nameOf(object)}`;
const templatesOf = ({ spec }: AnySet) => spec?.volumeClaimTemplates ?? [];
const ORPHAN = '--cascade=orphan';

const deletion = (object: KubernetesObject, cascade: string) =>
  kubectlNear(object, 'delete', labelOf(object), cascade, '--ignore-not-found');

/** Deletes a workload and its pods, but never its PVCs. The commands can be run more than once. */
export function deletionWithPods(
  object: KubernetesObject,
  { pods, ownsClaims }: { pods: readonly string[]; ownsClaims: boolean },
): Command[] {
  if (!ownsClaims) return [deletion(object, '--cascade=foreground')];
  // Orphaning the PVCs orphans the pods too, so those are deleted separately.
  const ofPods = kubectlNear(object, 'delete', 'pod', ...pods, '--ignore-not-found');
  return [deletion(object, ORPHAN), ...(pods.length > 0 ? [ofPods] : [])];
}

/** The steps to take before the new set is applied. Warnings come before any deletion. */
export function recreationSteps(recreation: Recreation): Step[] {
  const { old, wanted, rejected } = recreation;
  const lost = emptyDirWarning(old, wanted);
  const resizes = templatesOf(old).flatMap((template) => resizeSteps(template, recreation));
  const expansions = expandCommandsFor(old, rejected).length;
  const isOnlyExpansion = expansions > 0 && resizes.every(({ commands }) => commands);
  return [
    ...(lost === undefined ? [] : [{ how: lost }]),
    ...resizes,
    ...(isOnlyExpansion ? [] : [deletionStep(recreation)]),
  ];
}

export function needsNewPods({
  old,
  wanted,
  allowsLaterSteps,
}: Pick<Recreation, 'old' | 'wanted' | 'allowsLaterSteps'>): boolean {
  const selector = wanted.spec?.selector;
  // Pods can be given labels, but expressions do not say which ones.
  if (!jsonEqual(old.spec?.selector, selector) && selector?.matchExpressions?.length) return true;
  if (allowsLaterSteps) return false;
  // A pod keeps its DNS name and its volumes for life, and a set replaces no pod for those.
  const known = new Set(templatesOf(old).map(nameOf));
  return (
    (old.spec?.serviceName ?? '') !== (wanted.spec?.serviceName ?? '') ||
    templatesOf(wanted).some((template) => !known.has(nameOf(template)))
  );
}

function deletionStep(recreation: Recreation): Step {
  const { old, wanted, pods } = recreation;
  if (needsNewPods(recreation)) {
    const ownsClaims = old.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted === 'Delete';
    const claims = templatesOf(old).length > 0 ? ' The PVCs stay.' : '';
    return {
      how: `Delete the set and its pods.${claims} All members are down until the upgrade creates the set again:`,
      commands: deletionWithPods(old, { pods, ownsClaims }),
    };
  }
  const selector = wanted.spec?.selector;
  const labels = Object.entries(selector?.matchLabels ?? {}).map((label) => label.join('='));
  const isRelabelled = !jsonEqual(old.spec?.selector, selector) && pods.length > 0;
  const relabel = kubectlNear(old, 'label', 'pod', ...pods, ...labels, '--overwrite');
  return {
    how: 'Delete the set without its pods and PVCs. The next apply or upgrade creates it again around them; until then, a pod that fails is not replaced:',
    commands: [deletion(old, ORPHAN), ...(isRelabelled ? [relabel] : [])],
  };
}

type Template = ReturnType<typeof templatesOf>[number];

const sizeOf = (claim: Template | undefined) => claim?.spec?.resources?.requests?.['storage'];

function resizeSteps(template: Template, recreation: Recreation): Step[] {
  const { old, wanted, claimsOf } = recreation;
  const name = nameOf(template);
  const to = sizeOf(templatesOf(wanted).find((candidate) => nameOf(candidate) === name));
  const from = sizeOf(template);
  const claims = claimsOf(name);
  if (!from || !to) return [];
  const obstacle = resizeObstacle({ template: name, from, to }, claims[0], recreation.storage);
  if (obstacle !== undefined) return claims.length > 0 ? [{ how: obstacle }] : [];
  if (compareSizes(to, from) === 0) return [];
  const how = `Expand the existing PVCs and the claim template to ${to}. That restarts no pod, and a volume cannot shrink again:`;
  return [{ how, commands: [expandCommand(old, to, name)] }];
}

const compareSizes = (left: string, right: string) =>
  compareQuantities(parseQuantity(left), parseQuantity(right));

/** Why the existing PVCs of a template, such as `claim`, cannot get its new size. */
export function resizeObstacle(
  { template, from, to }: Record<'template' | 'from' | 'to', string>,
  claim: PersistentVolumeClaim | undefined,
  storage: KnownStorage,
): string | undefined {
  const order = compareSizes(to, from);
  if (order < 0) {
    return `Volumes cannot shrink, so the existing PVCs of ${template} stay at ${from}. A new member, or one whose PVC is replaced, gets only ${to}.`;
  }
  const obstacle = order > 0 && claim ? expansionObstacle(claim, storage) : undefined;
  return obstacle?.isCertain
    ? `The existing PVCs of ${template} cannot grow to ${to}. ${obstacle.reason}`
    : undefined;
}

export interface EffectOnSet {
  readonly deletesSet: boolean;
  /** `ordinal expand` leaves the set as it was, but for a size. */
  readonly expandsSet: boolean;
  readonly stopsPods: boolean;
  /** The labels that the pods get. */
  readonly labels: Readonly<Record<string, string>>;
}

/** Reads from printed commands what they do to a set, so that a forecast cannot contradict them. */
export function effectOnSet(commands: readonly Command[], set: KubernetesObject): EffectOnSet {
  const isMember = (word: string) => parsePodName(word).parent === nameOf(set);
  const near = commands
    .map(({ args }) => args)
    .filter((args) => !args.includes('-n') || args[args.indexOf('-n') + 1] === namespaceOf(set));
  const ofPods = (verb: string) =>
    near.filter((args) => args[0] === verb && args[1] === 'pod' && args.some(isMember));
  const deletions = near.filter(([verb, target]) => verb === 'delete' && target === labelOf(set));
  const labels = ofPods('label').flatMap((args) => args.filter((word) => /^[^-].*=/.test(word)));
  return {
    deletesSet: deletions.length > 0,
    expandsSet: near.some(([verb, target]) => verb === 'expand' && target === labelOf(set)),
    stopsPods: deletions.some((args) => !args.includes(ORPHAN)) || ofPods('delete').length > 0,
    labels: Object.fromEntries(labels.map((label) => label.split('='))),
  };
}
