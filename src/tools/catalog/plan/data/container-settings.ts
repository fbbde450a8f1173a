// The one reader of a container's variables and mounted files. A value may come from a Secret, so
// it may be searched, but is not printed.
import type {
  Container,
  EnvVar,
  KeyToPath,
  Secret,
  Volume,
} from '../../../../core/api/generated/types.ts';
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { objectInNamespaceOf, type KnownObjects, type Workload } from './workload.ts';

export interface Setting {
  readonly name: string;
  /** Undefined if the value is unknown, for example because its Secret was not read. */
  readonly value: string | undefined;
  /** Where it comes from, in words. */
  readonly source: string;
  /** The Secret that has this setting as the whole value of a key. */
  readonly secret?: string;
  /** It comes from the downward API. */
  readonly isOfPod?: true;
}

export interface MountedFile extends Setting {
  /** Where the container sees it. */
  readonly path: string;
}

export interface ContainerSettings {
  /** With `$(NAME)` filled in, as the kubelet does it. */
  readonly variables: readonly Setting[];
  readonly files: readonly MountedFile[];
  /** False if `envFrom` names an unknown object, so that even some names are missing. */
  readonly hasAllVariables: boolean;
}

type SourceKind = 'Secret' | 'ConfigMap';

export interface SettingSources {
  readonly volumes: readonly Volume[] | undefined;
  /** The keys of an object in the pod's namespace. Undefined if it is not known. */
  entries(kind: SourceKind, name: string | undefined): readonly Setting[] | undefined;
  /** The value of a field of the downward API. */
  field?(path: string): string | undefined;
}

/** A container in one version of the application. */
export interface ContainerInVersion {
  readonly container: Container;
  readonly workload: Workload;
  readonly application: KnownObjects;
}

/** A longer value is not filled in, which stops the exponential growth of nested variables. */
const FILLED_LENGTH_MAX = 8192;

/** The values of a Secret or a ConfigMap. */
export function entriesOf(object: KubernetesObject): Setting[] {
  const { data, stringData } = object as Secret;
  const isSecret = object.kind === 'Secret';
  const decoded = Object.entries(data ?? {}).map(([key, value]): [string, string] => [
    key,
    isSecret ? Buffer.from(String(value ?? ''), 'base64').toString() : value,
  ]);
  return Object.entries({ ...Object.fromEntries(decoded), ...stringData }).map(([name, value]) => ({
    name,
    value: String(value ?? ''),
    source: `key ${name} of ${object.kind} ${nameOf(object)}`,
    ...(isSecret && { secret: nameOf(object) }),
  }));
}

export function readSettings(container: Container, sources: SettingSources): ContainerSettings {
  const variables = new Map<string, Setting>();
  let hasAllVariables = true;
  for (const { prefix = '', secretRef, configMapRef } of container.envFrom ?? []) {
    const kind = secretRef ? 'Secret' : 'ConfigMap';
    const entries = sources.entries(kind, (secretRef ?? configMapRef)?.name);
    hasAllVariables &&= entries !== undefined;
    for (const entry of entries ?? [])
      variables.set(prefix + entry.name, { ...entry, name: prefix + entry.name });
  }
  for (const variable of container.env ?? []) {
    const setting = variableOf(variable, sources, (name) => variables.get(name)?.value);
    // Of variables with the same name, the last one counts, and also takes the later place.
    variables.delete(variable.name);
    variables.set(variable.name, setting);
  }
  return {
    variables: [...variables.values()],
    files: filesOf(container, sources),
    hasAllVariables,
  };
}

type ValueOf = (name: string) => string | undefined;

/** Fills in each `$(NAME)` whose value is known. */
export function withVariables(text: string, valueOf: ValueOf): string {
  return text.replaceAll(/\$\(([\w.-]+)\)/g, (whole, name: string) => {
    const value = valueOf(name);
    return value === undefined || value.length > FILLED_LENGTH_MAX ? whole : value;
  });
}

function variableOf(variable: EnvVar, sources: SettingSources, earlier: ValueOf): Setting {
  const { name, value, valueFrom } = variable;
  const source = `variable ${name}`;
  if (!valueFrom) return { name, source, value: withVariables(String(value ?? ''), earlier) };
  const { secretKeyRef, configMapKeyRef, fieldRef } = valueFrom;
  const reference = secretKeyRef ?? configMapKeyRef;
  if (!reference)
    return { name, source, value: fieldRef && sources.field?.(fieldRef.fieldPath), isOfPod: true };
  const kind = secretKeyRef ? 'Secret' : 'ConfigMap';
  const entry = sources.entries(kind, reference.name)?.find((key) => key.name === reference.key);
  const unknown = { value: undefined, source: `key ${reference.key} of ${kind} ${reference.name}` };
  return { ...(entry ?? unknown), name };
}

function filesOf({ volumeMounts }: Container, sources: SettingSources): MountedFile[] {
  return (volumeMounts ?? []).flatMap(({ name, mountPath, subPath }) => {
    const volume = sources.volumes?.find((candidate) => candidate.name === name);
    return (volume ? filesInVolume(volume, sources) : []).flatMap((file) => {
      if (subPath === file.path) return { ...file, path: mountPath };
      const folder = subPath ? `${subPath}/` : '';
      const path = `${mountPath.replace(/\/$/, '')}/${file.path.slice(folder.length)}`;
      return file.path.startsWith(folder) ? { ...file, path } : [];
    });
  });
}

interface VolumeSource {
  readonly kind: SourceKind;
  readonly name?: string | undefined;
  readonly items?: readonly KeyToPath[] | undefined;
}

/** The ConfigMaps and Secrets whose keys are the files of a volume. */
export function sourcesOfVolume({ secret, configMap, projected }: Volume): VolumeSource[] {
  const own = { secret: secret && { ...secret, name: secret.secretName }, configMap };
  return [own, ...(projected?.sources ?? [])].flatMap((source): VolumeSource[] => [
    ...(source.secret ? [{ kind: 'Secret' as const, ...source.secret }] : []),
    ...(source.configMap ? [{ kind: 'ConfigMap' as const, ...source.configMap }] : []),
  ]);
}

function filesInVolume(volume: Volume, sources: SettingSources): MountedFile[] {
  return sourcesOfVolume(volume).flatMap(({ kind, name, items }) =>
    (sources.entries(kind, name) ?? []).flatMap((entry) => {
      if (!items?.length) return { ...entry, path: entry.name };
      return items.filter(({ key }) => key === entry.name).map(({ path }) => ({ ...entry, path }));
    }),
  );
}

/** A Secret shows only the names of its keys, unless the caller has used `withSecrets`. */
function sourcesOf({ workload, application }: ContainerInVersion): SettingSources {
  return {
    volumes: workload.pod.volumes,
    entries(kind, name) {
      const object = objectInNamespaceOf(application, workload, [kind, name]);
      const entries = object && entriesOf({ ...object, kind });
      if (kind === 'ConfigMap' || application.showsSecrets) return entries;
      return entries?.map((entry) => ({ ...entry, value: undefined }));
    },
  };
}

export const settingsOf = (running: ContainerInVersion) =>
  readSettings(running.container, sourcesOf(running));

/** For a caller that prints nothing which it has taken from the settings. */
export const withSecrets = <T extends ContainerInVersion>(running: T): T => ({
  ...running,
  application: { objects: running.application.objects, showsSecrets: true },
});
