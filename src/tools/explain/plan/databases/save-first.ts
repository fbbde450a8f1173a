// Advice that deletes a working pod must not cost a Redis the keys that it has only in memory.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { isUp } from '../../../../core/workload/plan/working-pods.ts';
import { saveFirstText } from '../../../catalog/plan/data/next-start.ts';
import type { Step } from '../reason.ts';

export function withSaveFirst(step: Step, pods: readonly Pod[]): Step {
  const words = step.commands.flatMap(({ args }) => (args[0] === 'delete' ? args : []));
  if (words.length === 0) return step;
  const isDeleted = (pod: Pod) =>
    words.includes(`pod/${nameOf(pod)}`) || (words.includes('pod') && words.includes(nameOf(pod)));
  return { ...step, how: saveFirstText(pods.filter(isDeleted).filter(isUp)) + step.how };
}
