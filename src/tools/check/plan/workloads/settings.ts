// Collects what a pod is configured with: variables, arguments, and the Secrets and ConfigMaps that
// it mounts, including the settings inside those files.
import type { Container, KeyToPath, Secret, Volume } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { PodGroup, CheckedApplication } from '../subject.ts';

export interface Setting {
  readonly name: string;
  /**
   * Undefined if the value is unknown, for example because the manifests lack a Secret that an
   * operator or a hook creates.
   */
  readonly value: string | undefined;
  /** Where it comes from, in words. */
  readonly source: string;
  /** The Secret that has this setting as the whole value of a key. */
  readonly secret?: string;
  /** Where it is mounted. */
  readonly path?: string;
}

/** The login options that the user specified. */
export interface GivenCredentials {
  readonly user?: string | undefined;
  readonly password?: string | undefined;
  /** `NAME/KEY`. */
  readonly passwordSecret?: string | undefined;
}

interface Reference {
  readonly kind: 'Secret' | 'ConfigMap';
  readonly name: string | undefined;
}

type Lookup = (reference: Reference) => Setting[];

/**
 * The maximum length of a file that is searched for settings. Larger files are data or programs.
 */
const FILE_LENGTH_MAX = 100_000;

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

/** The settings of `containers`, in their order. */
export function settingsOf(
  subject: CheckedApplication,
  group: PodGroup,
  containers: readonly Container[],
): Setting[] {
  const lookup: Lookup = ({ kind, name }) =>
    subject.objects
      .filter((object) => object.kind === kind && nameOf(object) === name)
      .filter(
        (object) => [group.namespace, ''].includes(namespaceOf(object)) || group.namespace === '',
      )
      .flatMap(entriesOf);
  return containers.flatMap((container) => {
    const files = mountedFiles(container, group.podSpec.volumes ?? [], lookup);
    const variables = variablesOf(container, lookup);
    const fromFiles = variables.flatMap(({ name, value }) => {
      const file = name.endsWith('_FILE') && files.find(({ path }) => path === value);
      return file ? [{ ...file, name: name.slice(0, -'_FILE'.length) }] : [];
    });
    const words = [...(container.command ?? []), ...(container.args ?? [])];
    const source = `the arguments of container ${container.name}`;
    const options = optionsIn(words.map((word) => expand(word, variables))).map((option) => ({
      ...option,
      source,
    }));
    const inVariables = variables.flatMap((variable) =>
      optionsIn([variable.value ?? '']).map((option) => ({ ...option, source: variable.source })),
    );
    const inFiles = [...variables, ...files].flatMap(settingsInFile);
    return [...variables, ...fromFiles, ...options, ...inVariables, ...files, ...inFiles];
  });
}

function expand(text: string, variables: readonly Setting[]): string {
  return text.replaceAll(
    /\$\((\w+)\)/g,
    (whole, name) => variables.findLast((setting) => setting.name === name)?.value ?? whole,
  );
}

function variablesOf({ env, envFrom }: Container, lookup: Lookup): Setting[] {
  const variables = (envFrom ?? []).flatMap(({ secretRef, configMapRef, prefix = '' }) =>
    lookup({
      kind: secretRef ? 'Secret' : 'ConfigMap',
      name: (secretRef ?? configMapRef)?.name,
    }).map((entry) => ({ ...entry, name: prefix + entry.name })),
  );
  for (const { name, value, valueFrom } of env ?? []) {
    const reference = valueFrom?.secretKeyRef ?? valueFrom?.configMapKeyRef;
    if (reference) {
      const kind = valueFrom?.secretKeyRef ? 'Secret' : 'ConfigMap';
      const entry = lookup({ kind, name: reference.name }).find(
        (setting) => setting.name === reference.key,
      );
      const source = `key ${reference.key} of ${kind} ${reference.name}`;
      variables.push({ value: undefined, source, ...entry, name });
    } else if (!valueFrom) {
      const text = expand(String(value ?? ''), variables);
      variables.push({ name, value: text, source: `variable ${name}` });
    }
  }
  // Of variables with the same name, the last one counts.
  return variables.filter(
    (variable) => variables.findLast(({ name }) => name === variable.name) === variable,
  );
}

function mountedFiles(container: Container, volumes: readonly Volume[], lookup: Lookup): Setting[] {
  return (container.volumeMounts ?? []).flatMap(({ name, mountPath, subPath }) => {
    const volume = volumes.find((candidate) => candidate.name === name);
    return (volume ? filesOf(volume, lookup) : []).flatMap((file) => {
      if (subPath) return file.path === subPath ? [{ ...file, path: mountPath }] : [];
      return [{ ...file, path: `${mountPath.replace(/\/$/, '')}/${file.path}` }];
    });
  });
}

function filesOf({ secret, configMap, projected }: Volume, lookup: Lookup): Setting[] {
  const select = (reference: Reference, items: readonly KeyToPath[] | undefined) =>
    lookup(reference).flatMap((entry) => {
      const path = items?.length ? items.find(({ key }) => key === entry.name)?.path : entry.name;
      return path === undefined ? [] : [{ ...entry, path }];
    });
  const own = { secret: secret && { ...secret, name: secret.secretName }, configMap };
  return [own, ...(projected?.sources ?? [])].flatMap((source) => [
    ...(source.secret
      ? select({ kind: 'Secret', name: source.secret.name }, source.secret.items)
      : []),
    ...(source.configMap
      ? select({ kind: 'ConfigMap', name: source.configMap.name }, source.configMap.items)
      : []),
  ]);
}

const VALUE = String.raw`(?:"([^"\n]*)"|'([^'\n]*)'|([^\s"';,]+))`;
const OPTION = new RegExp(String.raw`(?:^|\s)--([\w.-]+)[= ]+(?!--)${VALUE}`, 'g');
const ASSIGNMENT = new RegExp(String.raw`(?<![\w.-])([\w.-]+)"?[ \t]*[=:][ \t]*${VALUE}`, 'g');
const DIRECTIVE = new RegExp(String.raw`^[ \t]*([\w-]+)[ \t]+${VALUE}[ \t\r]*$`, 'gm');

function pairsIn(text: string, pattern: RegExp) {
  return Array.from(text.matchAll(pattern), ([, name = '', double, single, bare]) => ({
    name,
    value: double ?? single ?? bare,
  }));
}

/**
 * Extracts the `--name value` options from a command line, including options inside an inline shell
 * script.
 */
function optionsIn(words: readonly string[]) {
  return words.flatMap((word, index) => {
    const [, name, value = words[index + 1]] = /^--([\w.-]+)(?:=(\S*))?$/.exec(word) ?? [];
    if (name === undefined) return pairsIn(word, OPTION);
    return value === undefined || value.startsWith('--') ? [] : [{ name, value }];
  });
}

/** Understands `name = value`, `name: value`, `name value`, and the users of Redis and of JAAS. */
export function settingsInFile({ value = '', source }: Setting): Setting[] {
  if (value.length > FILE_LENGTH_MAX || !/\s/.test(value.trim()) || value.includes('-----BEGIN'))
    return [];
  const text = value.replaceAll(/^[ \t]*#.*$/gm, '');
  const users = [/^user (\S+) .*?>(\S+)/gm, /\buser_(\w+)="([^"]*)"/g].flatMap((pattern) =>
    pairsIn(text, pattern).map((user) => ({ ...user, name: `${user.name}-password` })),
  );
  const pairs = [...pairsIn(text, ASSIGNMENT), ...pairsIn(text, DIRECTIVE), ...users];
  return [...pairs, ...pairsIn(text, OPTION)].map((pair) => ({ ...pair, source }));
}
