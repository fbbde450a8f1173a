// The kubectl commands for one object, as the advice of several databases has them.
import { nameOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { commandOf } from '../../core/base/pure/command.ts';

export const kubectl = (verb: string, object: KubernetesObject, ...rest: string[]) =>
  commandOf(
    'kubectl',
    verb,
    `${object.kind.toLowerCase()}/${nameOf(object)}`,
    '-n',
    namespaceOf(object),
    ...rest,
  );

export const patchCommand = (object: KubernetesObject, patch: object) =>
  kubectl('patch', object, '--type', 'merge', '-p', JSON.stringify(patch));
