// The settings of a set's members as one text, with the variables filled in as the kubelet and a
// shell would do it. The text may contain passwords, so it is only searched, never printed. Pure.
import { overrideVariantsOf, containersOf } from '../../../core/api/core/pod/pod-specs.ts';
import type { Container, PodSpec } from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import type { ClusteringProgram } from '../../catalog/plan/clustering-program.ts';
import { CLUSTERING_PROGRAMS } from '../../catalog/plan/clustering-programs.ts';
import {
  entriesOf,
  readSettings,
  type SettingSources,
} from '../../catalog/plan/data/container-settings.ts';
import { runsProgram } from '../../catalog/plan/data/runs-program.ts';
import { usedSettingsOf, type UsedSettings } from './used-settings.ts';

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

/** Each text has the variables as `NAME=VALUE`, the commands, and the mounted files. */
export interface MemberSettings {
  readonly all: string;
  /** Only what the servers and their helpers may read. */
  readonly used: string;
  /** The clustering programs that the containers run. */
  readonly programs: readonly ClusteringProgram[];
}

export function memberSettingsOf(
  set: AnySet,
  objects: readonly KubernetesObject[],
): MemberSettings {
  const near = objects.filter((object) => namespaceOf(object) === namespaceOf(set));
  const entries: SettingSources['entries'] = (kind, name) => {
    const found = near.find((object) => object.kind === kind && nameOf(object) === name);
    return found && entriesOf(found);
  };
  const texts = overrideVariantsOf(set).flatMap((variant) => {
    const pod = variant.spec?.template.spec;
    if (!pod) return [];
    const sources = {
      volumes: pod.volumes,
      entries,
      field: (path: string) => fieldOf(path, variant),
    };
    return containersOf(pod).map((container) => textsOf(container, { pod, set: variant }, sources));
  });
  return {
    all: texts.flatMap(({ all }) => all).join('\n'),
    used: texts.flatMap(({ used }) => used).join('\n'),
    programs: CLUSTERING_PROGRAMS.filter((program) => texts.some(({ runs }) => runs(program))),
  };
}

export const ownHostOf = (set: AnySet) => `${nameOf(set)}-${OWN_ORDINAL}`;
export const ownDomainOf = (set: AnySet) =>
  `${set.spec?.serviceName ?? ''}.${namespaceOf(set)}.svc.cluster.local`;

function textsOf(
  container: Container,
  { pod, set }: { readonly pod: PodSpec; readonly set: AnySet },
  sources: SettingSources,
) {
  const { command = [], args = [], lifecycle } = container;
  const commands = [[...command, ...args], lifecycle?.postStart?.exec?.command ?? []];
  const settings = readSettings(container, sources);
  const linesOf = ({ variables: shown, files, hasCommand }: UsedSettings) => {
    const variables: Variables = new Map([['HOSTNAME', ownHostOf(set)]]);
    for (const { name, value } of settings.variables)
      if (value !== undefined) variables.set(name, expand(value, variables));
    const environment = shown.flatMap(({ name }) =>
      variables.has(name) ? `${name}=${variables.get(name)}` : [],
    );
    const scripts = hasCommand ? commands.map((words) => words.join(' ')) : [];
    const lines = [...scripts, ...files.flatMap(({ value }) => value ?? [])]
      .flatMap((script) => script.replaceAll(/\\\r?\n/g, ' ').split(/\r?\n/))
      .filter((line) => !line.trimStart().startsWith('#'));
    return [...environment, ...lines.map((line) => runLine(line, variables, set))];
  };
  const used = usedSettingsOf(container, pod, settings);
  return {
    all: linesOf({ ...settings, hasCommand: true }),
    used: linesOf(used),
    runs: (program: ClusteringProgram) => used.hasCommand && runsProgram(container, program, used),
  };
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

function fieldOf(path: string, set: AnySet): string | undefined {
  if (path === 'metadata.name' || path.includes('kubernetes.io/pod-name')) return ownHostOf(set);
  if (path.includes('kubernetes.io/pod-index')) return OWN_ORDINAL;
  if (path === 'metadata.namespace') return namespaceOf(set);
  if (path.startsWith('status.podIP')) return POD_IP;
  const [, kind, key = ''] = /^metadata\.(labels|annotations)\['(.*)'\]$/.exec(path) ?? [];
  const { labels, annotations } = set.spec?.template.metadata ?? {};
  return (kind === 'labels' ? labels : annotations)?.[key];
}
