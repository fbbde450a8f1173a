// The settings of a set's members as one text, with the variables filled in as the kubelet and a
// shell would do it. The text may contain passwords, so it is only searched, never printed. Pure.
import type {
  ConfigMap,
  Container,
  EnvVar,
  Secret,
  Volume,
} from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { overrideVariantsOf } from '../objects/set-objects.ts';
import { containersOf } from '../objects/shared-volumes.ts';

/** Stands for the ordinal of the member that reads the settings, as in `db-OWN`. */
export const OWN_ORDINAL = 'OWN';
/** Stands for the IP address of that member. */
export const POD_IP = 'POD-IP';

/** A longer line is searched as it is. This also stops the growth of nested variables. */
const LINE_LENGTH_MAX = 8192;
/** `$(NAME)`, `$NAME`, `${NAME}`, and `${NAME…}` with an operator such as `%-*` or `:-default`. */
const VARIABLE = /\$\((\w+)\)|\$(\w+)|\$\{(\w+)([^{}]{0,200})\}/g;
const ASSIGNMENT = /(?:^|[\s;])(\w+)=((?:"[^"]*"|'[^']*'|[^\s;"'])*)/g;
const HOSTNAME_CALL = /(?:\$\(|`)hostname(?: +(-\S+?))? *[)`]/g;
const NAMESPACE_FILE = /(?:\$\(|`)(?:cat |< ?)\S{0,100}serviceaccount\/namespace *[)`]/g;

type Variables = Map<string, string>;

interface Surroundings {
  readonly set: AnySet;
  /** The objects in the namespace of the set. */
  readonly near: readonly KubernetesObject[];
}

/** The variables as `NAME=VALUE`, the commands, and the mounted files of all containers. */
export function memberSettingsOf(set: AnySet, objects: readonly KubernetesObject[]): string {
  const near = objects.filter((object) => namespaceOf(object) === namespaceOf(set));
  return overrideVariantsOf(set)
    .flatMap((variant) => {
      const spec = variant.spec?.template.spec;
      const containers = spec ? containersOf(spec) : [];
      return containers.flatMap((container) => settingsOf(container, { set: variant, near }));
    })
    .join('\n');
}

export const ownHostOf = (set: AnySet) => `${nameOf(set)}-${OWN_ORDINAL}`;
export const ownDomainOf = (set: AnySet) =>
  `${set.spec?.serviceName ?? ''}.${namespaceOf(set)}.svc.cluster.local`;

function settingsOf(container: Container, around: Surroundings): string[] {
  const { command = [], args = [], volumeMounts = [], lifecycle } = container;
  const variables = variablesOf(container, around);
  const environment = [...variables].map(([name, value]) => `${name}=${value}`);
  const files = (around.set.spec?.template.spec?.volumes ?? [])
    .filter((volume) => volumeMounts.some(({ name }) => name === volume.name))
    .flatMap((volume) => filesOf(volume, around));
  const commands = [[...command, ...args], lifecycle?.postStart?.exec?.command ?? []];
  const scripts = [...commands.map((words) => words.join(' ')), ...files];
  const lines = scripts
    .flatMap((script) => script.replaceAll(/\\\r?\n/g, ' ').split(/\r?\n/))
    .filter((line) => !line.trimStart().startsWith('#'));
  return [...environment, ...lines.map((line) => runLine(line, variables, around.set))];
}

/** Fills in the variables of a line, and notes those that it assigns. */
function runLine(line: string, variables: Variables, set: AnySet): string {
  if (line.length > LINE_LENGTH_MAX) return line;
  const called = line
    .replaceAll(NAMESPACE_FILE, namespaceOf(set))
    .replaceAll(HOSTNAME_CALL, (_, option?: string) => hostnameOutput(option, set));
  for (const [, name = '', value = ''] of called.matchAll(ASSIGNMENT)) {
    const expanded = expand(value.replaceAll(/["']/g, ''), variables);
    // A counter has many values, and the output of a command is unknown, so both stay variables.
    if (!/^\d*$|^(\$\(|`)/.test(expanded)) variables.set(name, expanded);
  }
  return expand(called, variables);
}

function hostnameOutput(option: string | undefined, set: AnySet): string {
  if (/^-(i|I|-ip-address)$/.test(option ?? '')) return POD_IP;
  if (/^-(d|-domain)$/.test(option ?? '')) return ownDomainOf(set);
  const isLong = /^-(f|-fqdn|-long)$/.test(option ?? '');
  return isLong ? `${ownHostOf(set)}.${ownDomainOf(set)}` : ownHostOf(set);
}

function expand(text: string, variables: Variables): string {
  const replace = (all: string, ...[kubelet, plain, braced, operator = '']: string[]) => {
    const value = variables.get(kubelet ?? plain ?? braced ?? '');
    if (/^:?[-=]/.test(operator)) return value ?? operator.replace(/^:?[-=]/, '');
    if (value === undefined || value.length > LINE_LENGTH_MAX) return all;
    if (operator === '%-*') return value.replace(/-[^-]*$/, '');
    if (operator === '##*-') return value.replace(/^.*-/, '');
    return operator === '' ? value : all;
  };
  if (text.length > LINE_LENGTH_MAX) return text;
  const expanded = text.replaceAll(VARIABLE, replace);
  return expanded.length > LINE_LENGTH_MAX ? text : expanded;
}

function variablesOf({ env = [], envFrom = [] }: Container, around: Surroundings): Variables {
  const variables: Variables = new Map([['HOSTNAME', ownHostOf(around.set)]]);
  for (const { prefix = '', configMapRef, secretRef } of envFrom) {
    const data = {
      ...dataOf('ConfigMap', configMapRef?.name, around),
      ...dataOf('Secret', secretRef?.name, around),
    };
    for (const [key, value] of Object.entries(data))
      variables.set(prefix + key, expand(value, variables));
  }
  for (const variable of env) {
    const value = valueOf(variable, around);
    if (value !== undefined) variables.set(variable.name, expand(value, variables));
  }
  return variables;
}

function valueOf({ value, valueFrom }: EnvVar, around: Surroundings): string | undefined {
  const { fieldRef, configMapKeyRef: inMap, secretKeyRef: inSecret } = valueFrom ?? {};
  if (inMap) return dataOf('ConfigMap', inMap.name, around)[inMap.key];
  if (inSecret) return dataOf('Secret', inSecret.name, around)[inSecret.key];
  return fieldRef ? fieldOf(fieldRef.fieldPath, around.set) : value;
}

function fieldOf(path: string, set: AnySet): string | undefined {
  if (path === 'metadata.name' || path.includes('kubernetes.io/pod-name')) return ownHostOf(set);
  if (path.includes('kubernetes.io/pod-index')) return OWN_ORDINAL;
  if (path === 'metadata.namespace') return namespaceOf(set);
  if (path.startsWith('status.podIP')) return POD_IP;
  const [, kind, key = ''] = /^metadata\.(labels|annotations)\['(.*)'\]$/.exec(path) ?? [];
  const { labels, annotations } = set.spec?.template.metadata ?? {};
  return (kind === 'labels' ? labels : annotations)?.[key];
}

function filesOf(volume: Volume, around: Surroundings): string[] {
  const { configMap, secret, projected } = volume;
  const sources = [
    { configMap, secret: secret && { name: secret.secretName, items: secret.items } },
    ...(projected?.sources ?? []),
  ];
  return sources.flatMap((source) => {
    const { name, items } = source.configMap ?? source.secret ?? {};
    return Object.entries(dataOf(source.configMap ? 'ConfigMap' : 'Secret', name, around))
      .filter(([key]) => !items || items.some((item) => item.key === key))
      .map(([, text]) => text);
  });
}

function dataOf(kind: 'ConfigMap' | 'Secret', name: string | undefined, { near }: Surroundings) {
  const found = near.find((object) => object.kind === kind && nameOf(object) === name);
  const entries = Object.entries((found as ConfigMap | Secret | undefined)?.data ?? {});
  const decode = (text: string) =>
    kind === 'Secret' ? Buffer.from(text, 'base64').toString() : text;
  return Object.fromEntries(entries.map(([key, text]) => [key, decode(text)]));
}
