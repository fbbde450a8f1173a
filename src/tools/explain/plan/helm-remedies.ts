// An object of a Helm release is corrected through Helm. A direct change would be reverted by the
// next upgrade, or conflict with it.
import { helmReleaseOf, helmRollbackText } from '../../../core/api/meta/helm-release.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { objectArguments } from './command.ts';
import type { DerivedExplanation, Reason, Step } from './reason.ts';

/** Replaces the steps that would edit or roll back the object directly. */
export function withHelmRemedies<T extends DerivedExplanation>(
  object: KubernetesObject,
  explained: T,
): T {
  const release = helmReleaseOf(object);
  if (release === undefined) return explained;
  const [target] = objectArguments(object);
  const viaHelm = (step: Step): Step => {
    const runs = (...words: unknown[]) =>
      step.commands.some(({ args }) => words.every((word, at) => args[at] === word));
    if (!runs('edit', target) && !runs('rollout', 'undo', target)) return step;
    const advice = `change the chart or values of Helm release ${release} and upgrade it, or run ${helmRollbackText(object, release)}`;
    const how = runs('edit')
      ? `${step.how} ${advice}`
      : `if the new template is at fault, ${advice}`;
    return { how, commands: step.commands.filter(({ args }) => !args.includes(target ?? '')) };
  };
  const revised = (reasons: readonly Reason[]) =>
    reasons.map((reason) => ({ ...reason, opens: reason.opens.map(viaHelm) }));
  return {
    ...explained,
    waits: revised(explained.waits),
    members: explained.members.map((member) => ({ ...member, waits: revised(member.waits) })),
  };
}
