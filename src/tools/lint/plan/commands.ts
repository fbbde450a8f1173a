// The commands that several rules print. They can be run more than once.
import { isBuiltIn } from '../../../core/api/meta/built-in.ts';
import { namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { Workload } from '../../catalog/plan/data/workload.ts';
import { deletionWithPods } from '../../owners/plan/recreation.ts';
import type { Change } from './change.ts';
import type { Command } from './finding.ts';
import { identityOf, kindAndNameOf } from './object-names.ts';

/** Runs in the namespace of the object. */
export function kubectlInNamespaceOf(object: KubernetesObject, ...args: string[]): Command {
  const namespace = namespaceOf(object);
  return { program: 'kubectl', args: [...args, ...(namespace === '' ? [] : ['-n', namespace])] };
}

export const deleteCommand = (object: KubernetesObject, ...flags: string[]) =>
  kubectlInNamespaceOf(object, 'delete', kindAndNameOf(object), ...flags, '--ignore-not-found');

/** Also removes the default for `rollingUpdate`, which a server-side apply would leave. */
export function strategyCommand(object: KubernetesObject, field: string, type: string): Command {
  const patch = JSON.stringify({ spec: { [field]: { type, rollingUpdate: null } } });
  return kubectlInNamespaceOf(object, 'patch', kindAndNameOf(object), '--type=merge', '-p', patch);
}

/** `others` are further annotations to set. */
export function keepAnnotationCommands(
  object: KubernetesObject,
  { deployer, applied }: Change,
  others: Readonly<Record<string, string>> = {},
): Command[] {
  const { annotations = {} } = applied.objects.get(identityOf(object))?.metadata ?? {};
  // An annotation from the old manifest is owned by the deployer, whose server-side apply of the
  // new manifest would remove it. It is therefore removed and set again, because setting the same
  // value would not change its field manager.
  const owned = Object.keys(deployer.keepingAnnotations).filter((key) => key in annotations);
  const removals = owned.map((key) =>
    kubectlInNamespaceOf(object, 'annotate', fullLabelOf(object), `${key}-`),
  );
  return [
    ...removals,
    annotateOrLabelCommand('annotate', object, { ...deployer.keepingAnnotations, ...others }),
  ];
}

/**
 * Names an object with its API group, because several operators have kinds of the same name, such
 * as Cluster.
 */
function fullLabelOf(object: KubernetesObject): string {
  const group = isBuiltIn(object) ? '' : `.${object.apiVersion.split('/')[0]}`;
  return kindAndNameOf(object).replace('/', `${group}/`);
}

export function annotateOrLabelCommand(
  verb: 'annotate' | 'label',
  object: KubernetesObject,
  marks: Readonly<Record<string, string>>,
): Command {
  const entries = Object.entries(marks).map((entry) => entry.join('='));
  return kubectlInNamespaceOf(object, verb, fullLabelOf(object), ...entries, '--overwrite');
}

/** Deletes a workload and its pods, but never its PVCs. */
export const stopCommands = ({ object, members, deletesClaims }: Workload): Command[] =>
  deletionWithPods(object, { pods: members, ownsClaims: deletesClaims });

/** Stops two versions of a workload when it is not known which of them runs. */
export function stopBothVersions(old: Workload, next: Workload | undefined): Command[] {
  if (!next) return stopCommands(old);
  const members = [...new Set([...old.members, ...next.members])];
  // Delete the pods by name, because pods that were orphaned for the upgrade are not deleted with
  // their set.
  return stopCommands({ ...next, members, deletesClaims: members.length > 0 });
}
