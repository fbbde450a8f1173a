// The commands that stop the pods of an operator which --suspend cannot hold back. Pure.
import { controllerOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { shellWord } from '../../../../core/base/pure/shell-words.ts';
import { operatorRecoveryOf } from '../../../catalog/plan/judge-recovery.ts';

export function manualStopOf(pod: KubernetesObject) {
  const controller = controllerOf(pod);
  return controller && operatorRecoveryOf(controller)?.manualStop;
}

export function manualStopAdvice(pod: KubernetesObject): string | undefined {
  const way = manualStopOf(pod);
  const name = way && pod.metadata.labels?.[way.label];
  if (!name) return undefined;
  const line = (command: string) =>
    `  ${command.replace('NAME', () => shellWord(name))} -n ${namespaceOf(pod)}\n`;
  const [stop, start] = [way.stop, way.start].map((commands) => commands.map(line).join(''));
  return `before the restore, run\n${stop}and after it, run\n${start}to start the pods again`;
}
