// Collects what a pod is configured with: variables, arguments, and the Secrets and ConfigMaps that
// it mounts, including the settings inside those files.
import type { Container } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import {
  entriesOf,
  readSettings,
  withVariables,
  type Setting as PlainSetting,
  type SettingSources,
} from '../../../catalog/plan/data/container-settings.ts';
import type { PodGroup, CheckedApplication } from '../subject.ts';

export interface Setting extends PlainSetting {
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

/**
 * The maximum length of a file that is searched for settings. Larger files are data or programs.
 */
const FILE_LENGTH_MAX = 100_000;

/** The settings of `containers`, in their order. */
export function settingsOf(
  subject: CheckedApplication,
  group: PodGroup,
  containers: readonly Container[],
): Setting[] {
  const entries: SettingSources['entries'] = (kind, name) =>
    subject.objects
      .filter((object) => object.kind === kind && nameOf(object) === name)
      .filter(
        (object) => [group.namespace, ''].includes(namespaceOf(object)) || group.namespace === '',
      )
      .flatMap(entriesOf);
  return containers.flatMap((container) => {
    const read = readSettings(container, { volumes: group.podSpec.volumes, entries });
    const { files } = read;
    // The downward API has neither a login nor a port.
    const variables = read.variables.filter(
      ({ value, isOfPod }) => value !== undefined || !isOfPod,
    );
    const valueOf = (name: string) => variables.find((setting) => setting.name === name)?.value;
    const fromFiles = variables.flatMap(({ name, value }) => {
      const file = name.endsWith('_FILE') && files.find(({ path }) => path === value);
      return file ? [{ ...file, name: name.slice(0, -'_FILE'.length) }] : [];
    });
    const words = [...(container.command ?? []), ...(container.args ?? [])];
    const source = `the arguments of container ${container.name}`;
    const options = optionsIn(words.map((word) => withVariables(word, valueOf))).map((option) => ({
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
