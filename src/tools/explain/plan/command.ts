// The commands that explanations give. They stay program and arguments until somebody prints them:
// only then it is known for which cluster, and how our own program is called there.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';

export interface Command {
  readonly program: 'kubectl' | 'ordinal';
  /** As the program gets them, without quotes. */
  readonly args: readonly string[];
  /** Once for each of these; the arguments say `$i` for it. */
  readonly ordinals?: { readonly first: number; readonly last: number };
  /** With `ordinals`: what runs after it each time, before the next one's turn. */
  readonly followedBy?: readonly Command[];
}

/** Of words that need no object: `kubectlWords('get', 'nodes')`. */
export function kubectlWords(...args: readonly string[]): Command {
  return { program: 'kubectl', args };
}

/**
 * A name from somebody's spec, as an argument of its own. No object has a name that starts with a
 * dash, and kubectl would take it for an option.
 */
export const nameWord = (name: string): string => (name.startsWith('-') ? 'NAME' : name);

/** `kubectl VERB KIND/NAME -n NAMESPACE REST`. */
export function kubectl(verb: string, object: KubernetesObject, ...rest: string[]): Command {
  return kubectlWords(verb, ...wordsFor(object), ...rest);
}

/** `statefulset/web -n shop`, the form that all commands take; no namespace for the cluster's. */
export function wordsFor(object: KubernetesObject): string[] {
  const namespace = namespaceOf(object);
  const target = `${object.kind.toLowerCase()}/${nameOf(object)}`;
  return namespace === '' ? [target] : [target, '-n', namespace];
}

export function patchCommand(object: KubernetesObject, change: object): Command {
  return kubectl('patch', object, '--type=merge', '-p', JSON.stringify(change));
}

export function logsCommand(pod: KubernetesObject, container: string, previous = false): Command {
  return kubectl('logs', pod, '-c', container, ...(previous ? ['--previous'] : []));
}

/** `ordinal why deployment/api -n shop`. */
export function whyCommand(object: KubernetesObject): Command {
  return { program: 'ordinal', args: ['why', ...wordsFor(object)] };
}

/** Takes all finalizers off. */
export function unfinalizeCommand(object: KubernetesObject): Command {
  return patchCommand(object, { metadata: { finalizers: null } });
}

/** Stands for the user's file. */
export const MANIFEST = 'MANIFEST';

/** Most manifests name no namespace, and kubectl would then use that of the context. */
export function applyCommand(object: KubernetesObject): Command {
  return kubectlWords('apply', '-f', MANIFEST, '-n', namespaceOf(object));
}

/** kubectl cannot roll out a custom kind. */
export function rolloutCommand(verb: string, set: KubernetesObject, ...rest: string[]): Command {
  const program = set.kind === 'StatefulSet' ? 'kubectl' : 'ordinal';
  return { program, args: ['rollout', verb, ...wordsFor(set), ...rest] };
}
