// The commands that several rules print. They can be run more than once.
import { namespaceOf, type KubernetesObject } from '../../api/meta/object.ts';
import { keepingAnnotations, type Change } from './change.ts';
import type { Command } from './finding.ts';
import { isBuiltIn, labelOf } from './object-names.ts';
import type { Workload } from './workload.ts';

/** Runs in the namespace of the object. */
export function kubectlNear(object: KubernetesObject, ...args: string[]): Command {
  const namespace = namespaceOf(object);
  return { program: 'kubectl', args: [...args, ...(namespace === '' ? [] : ['-n', namespace])] };
}

export const deleteCommand = (object: KubernetesObject, ...flags: string[]) =>
  kubectlNear(object, 'delete', labelOf(object), ...flags, '--ignore-not-found');

export function keepCommand(object: KubernetesObject, change: Change): Command {
  const annotations = keepingAnnotations(change).map((entry) => entry.join('='));
  // Several operators have a kind of the same name, such as Cluster.
  const group = isBuiltIn(object) ? '' : `.${object.apiVersion.split('/')[0]}`;
  return kubectlNear(
    object,
    'annotate',
    labelOf(object).replace('/', `${group}/`),
    ...annotations,
    '--overwrite',
  );
}

/** Deletes a workload and its pods, but never its PVCs. */
export function stopCommands({ object, members, deletesClaims }: Workload): Command[] {
  if (!deletesClaims) return [deleteCommand(object, '--cascade=foreground')];
  // The set owns its PVCs, so they must be orphaned, and with them the pods.
  return [
    deleteCommand(object, '--cascade=orphan'),
    kubectlNear(object, 'delete', 'pod', ...members, '--ignore-not-found'),
  ];
}
