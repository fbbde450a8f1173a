// The commands that explanations suggest. They stay structured until they are printed, because only
// then are the cluster and the way to invoke `ordinal` known.
import type { PersistentVolume } from '../../../core/api/generated/types.ts';
import { helmReleaseOf, helmUpgradeCommand } from '../../../core/api/meta/helm-release.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { lastApplied } from '../../../core/api/meta/patch/last-applied.ts';
import type { Command } from '../../../core/base/pure/command.ts';

export type { Command };

/** A kubectl command without a target object: `plainKubectl('get', 'nodes')`. */
export function plainKubectl(...args: readonly string[]): Command {
  return { program: 'kubectl', args };
}

/**
 * Makes a name from a spec safe to use as an argument. A name with a leading dash is replaced with
 * `NAME`: no object can have it, and kubectl would parse it as an option.
 */
export const safeNameArgument = (name: string): string => (name.startsWith('-') ? 'NAME' : name);

/** `kubectl VERB KIND/NAME -n NAMESPACE REST`. */
export function kubectl(verb: string, object: KubernetesObject, ...rest: string[]): Command {
  return plainKubectl(verb, ...objectArguments(object), ...rest);
}

/**
 * `statefulset/web -n shop`, the form that all commands take. Cluster-scoped objects get no
 * namespace.
 */
export function objectArguments(object: KubernetesObject): string[] {
  const namespace = namespaceOf(object);
  const target = `${object.kind.toLowerCase()}/${nameOf(object)}`;
  return namespace === '' ? [target] : [target, '-n', namespace];
}

export function patchCommand(object: KubernetesObject, change: object): Command {
  return kubectl('patch', object, '--type=merge', '-p', JSON.stringify(change));
}

/** Only a `known` volume gets a manifest, because an apply removes the fields that it lacks. */
export function retainCommand(name: string, known: readonly PersistentVolume[]): Command {
  const type = { apiVersion: 'v1', kind: 'PersistentVolume' };
  const retained = { persistentVolumeReclaimPolicy: 'Retain' };
  const patch = patchCommand({ ...type, metadata: { name } }, { spec: retained });
  const volume = known.find((candidate) => nameOf(candidate) === name);
  if (!volume) return patch;
  const { metadata, spec }: Partial<PersistentVolume> = lastApplied(volume);
  const manifest = { ...type, metadata: { ...metadata, name }, spec: { ...spec, ...retained } };
  return { ...patch, manifest };
}

export function logsCommand(pod: KubernetesObject, container: string, previous = false): Command {
  return kubectl('logs', pod, '-c', container, ...(previous ? ['--previous'] : []));
}

/** `ordinal why deployment/api -n shop`. */
export function whyCommand(object: KubernetesObject): Command {
  return { program: 'ordinal', args: ['why', ...objectArguments(object)] };
}

/** A command that removes all finalizers. */
export function removeFinalizersCommand(object: KubernetesObject): Command {
  return patchCommand(object, { metadata: { finalizers: null } });
}

/** A placeholder for the user's manifest file. */
export const MANIFEST = 'MANIFEST';

/**
 * The command that applies the user's manifest. It passes `-n`, because most manifests name no
 * namespace, and kubectl would then use the context's. An object of a Helm release gets the
 * release's upgrade, because the next upgrade would conflict with kubectl's fields.
 */
export function applyCommand(object: KubernetesObject): Command {
  const release = helmReleaseOf(object);
  if (release !== undefined) return helmUpgradeCommand(object, release);
  return plainKubectl('apply', '-f', MANIFEST, '-n', namespaceOf(object));
}

/**
 * A rollout command. It uses `ordinal` for an OrdinalSet, because `kubectl rollout` does not
 * support custom kinds.
 */
export function rolloutCommand(verb: string, set: KubernetesObject, ...rest: string[]): Command {
  const program = set.kind === 'StatefulSet' ? 'kubectl' : 'ordinal';
  return { program, args: ['rollout', verb, ...objectArguments(set), ...rest] };
}
