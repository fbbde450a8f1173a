// An object of a Helm release is corrected through Helm. A direct change would be reverted by the
// next upgrade, or conflict with it.
import { helmReleaseOf, helmRollbackText } from '../../../core/api/meta/helm-release.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { objectArguments } from './command.ts';
import type { DerivedExplanation, Reason, Step } from './reason.ts';

/** Explains upgrades, and replaces the steps that would edit or roll back the object directly. */
export function withHelmRemedies<T extends DerivedExplanation>(
  object: KubernetesObject,
  explained: T,
): T {
  return withSteps(explained, (step) => withUpgradeNote(withoutDirectChange(object, step)));
}

export function withSteps<T extends DerivedExplanation>(
  explained: T,
  revise: (step: Step) => Step,
): T {
  const revised = (reasons: readonly Reason[]) =>
    reasons.map((reason) => ({ ...reason, opens: reason.opens.map(revise) }));
  return {
    ...explained,
    waits: revised(explained.waits),
    members: explained.members.map((member) => ({ ...member, waits: revised(member.waits) })),
  };
}

/** Says how to complete the `helm upgrade` of a step, if it has one. */
export function withUpgradeNote(step: Step): Step {
  const [, release] = step.commands.find(({ program }) => program === 'helm')?.args ?? [];
  const note = `The manifest belongs to Helm release ${release}, so make the change in its CHART or add it with --set, and keep any --post-renderer that you use:`;
  if (release === undefined || step.how.endsWith(note)) return step;
  return { ...step, how: `${step.how.replace(/:$/, '')}. ${note}` };
}

export function withoutDirectChange(object: KubernetesObject, step: Step): Step {
  const release = helmReleaseOf(object);
  if (release === undefined) return step;
  const [target] = objectArguments(object);
  const runs = (...words: unknown[]) =>
    step.commands.some(({ args }) => words.every((word, at) => args[at] === word));
  if (!runs('edit', target) && !runs('rollout', 'undo', target)) return step;
  const advice = `change the chart or values of Helm release ${release} and upgrade it, or run ${helmRollbackText(object, release)}`;
  const how = runs('edit') ? `${step.how} ${advice}` : `if the new template is at fault, ${advice}`;
  return { how, commands: step.commands.filter(({ args }) => !args.includes(target ?? '')) };
}
