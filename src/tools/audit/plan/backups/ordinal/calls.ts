// Reads the call of `ordinal backup` from a container.
import type { Container, PodSpec } from '../../../../../core/api/generated/types.ts';

const KINDS: readonly (readonly [RegExp, string])[] = [
  [/^(sts|statefulsets?)$/, 'statefulset'],
  [/^(oset|ordinalsets?)$/, 'ordinalset'],
  [/^(deploy|deployments?)$/, 'deployment'],
  [/^(release|helm)$/, 'release'],
  [/^(ns|namespaces?)$/, 'namespace'],
];
export const EVERYTHING = '*';
/** The options of `ordinal backup` that take no value. */
const SWITCH = /^(--(without-|no-|ignore-|help$)|-h$)/;
const PROGRAM = /(^|\/)ordinal(set|\.js)?$/;
/** They run the program among their arguments, and exit as it does. */
const LAUNCHER = /(^|\/)(node|npx|env|nice|ionice|timeout|tini|dumb-init)$/;

export interface BackupCall {
  readonly pod: PodSpec;
  readonly container: Container;
  readonly target: string;
  /** These two may be `EVERYTHING`. A subject is as in `statefulset/db`. */
  readonly namespace: string;
  readonly subject: string;
  /** It has a kubeconfig, and so need not work on the cluster in which it runs. */
  readonly hasKubeconfig: boolean;
}

/** The calls whose failure fails the pod. That of a sidecar does not. */
export const backupCallsOf = (pod: PodSpec | undefined, namespace: string): BackupCall[] =>
  pod
    ? [...(pod.initContainers ?? []), ...pod.containers]
        .filter(({ restartPolicy }) => restartPolicy !== 'Always')
        .flatMap((container) => callOf(pod, container, namespace) ?? [])
    : [];

/** True if it runs `ordinal backup` or `ordinal restore`. */
export const handlesBackups = (container: Container) =>
  /^(backup|restore)$/.test(argumentsOf(container, '')[0] ?? '');

/** Empty if its command is another program. */
function argumentsOf({ command = [], args = [], env = [] }: Container, own: string): string[] {
  const valueOf = (key: string) => {
    const { value, valueFrom } = env.findLast(({ name }) => name === key) ?? {};
    return valueFrom?.fieldRef?.fieldPath === 'metadata.namespace' ? own : value;
  };
  const words = [...command, ...args].map((word) =>
    word.replaceAll(/\$\((\w+)\)/g, (all, key: string) => valueOf(key) ?? all),
  );
  if (command.length === 0) return words;
  const program = words.findIndex((word) => PROGRAM.test(word));
  const isRun = program === 0 || (program > 0 && LAUNCHER.test(words[0] ?? ''));
  return isRun ? words.slice(program + 1) : [];
}

function callOf(pod: PodSpec, container: Container, own: string): BackupCall | undefined {
  const { command = [], env = [], image = '' } = container;
  const [verb, ...words] = argumentsOf(container, own);
  const { operands, options } = parse(words);
  const [target, named] = operands;
  if (verb !== 'backup' || target === undefined) return undefined;
  if (options.has('--help') || options.has('-h')) return undefined;
  const isOurs = command.length > 0 || /ordinal/.test(image);
  const scope = scopeOf(named, options.get('--namespace') ?? own, isOurs);
  const hasKubeconfig =
    options.has('--kubeconfig') ||
    options.has('--context') ||
    env.some(({ name }) => name === 'KUBECONFIG');
  return scope && { pod, container, target, ...scope, hasKubeconfig };
}

/** A program that is not known to be ours must name its subject as only ours does. */
function scopeOf(named: string | undefined, namespace: string, isOurs: boolean) {
  if (named === undefined) {
    return isOurs ? { namespace: EVERYTHING, subject: EVERYTHING } : undefined;
  }
  const [name = '', written = isOurs ? 'sts' : ''] = named.split('/').toReversed();
  const [type = ''] = written.split('.');
  const kind = KINDS.find(([words]) => words.test(type))?.[1] ?? (isOurs ? type : undefined);
  if (kind === 'namespace') return { namespace: name, subject: EVERYTHING };
  return kind === undefined ? undefined : { namespace, subject: `${kind}/${name}` };
}

function parse(all: readonly string[]) {
  const words = all.map((word) => word.replace(/^-n$/, '--namespace'));
  const operands: string[] = [];
  const options = new Map<string, string | undefined>();
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (!word.startsWith('-')) operands.push(word);
    else if (SWITCH.test(word)) options.set(word, undefined);
    else if (word.startsWith('-n')) options.set('--namespace', word.slice(2));
    else {
      const [flag = '', value = words.shift()] = word.split('=');
      options.set(flag, value);
    }
  }
  return { operands, options };
}
