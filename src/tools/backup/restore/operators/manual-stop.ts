// The commands that stop the pods of an operator which --suspend cannot hold back. Pure.
import {
  controllerOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { commandOf, commandLines } from '../../../../core/base/pure/command.ts';
import { operatorRecoveryOf } from '../../../catalog/plan/judge-recovery.ts';

export function manualStopOf(pod: KubernetesObject) {
  const controller = controllerOf(pod);
  return controller && operatorRecoveryOf(controller)?.manualStop;
}

export function manualStopAdvice(pod: KubernetesObject): string | undefined {
  const way = manualStopOf(pod);
  const name = way && pod.metadata.labels?.[way.label];
  if (!name) return undefined;
  const named = (words: string) => {
    const args = words.split(' ').map((word) => word.replace('NAME', () => name));
    return commandOf('kubectl', ...args, '-n', namespaceOf(pod));
  };
  const [stop, start] = [way.stop, way.start].map((all) => commandLines(all.map(named)));
  return `before the restore, run${stop}\nand after it, run${start}\nto start the pods again`;
}
