// Reads the call of `ordinal backup` from a container.
import type { Container, PodSpec } from '../../../../../core/api/generated/types.ts';
import { readBackupArguments, looksLikeObject } from '../../../../backup/plan/backup-arguments.ts';

const KINDS: readonly (readonly [RegExp, string])[] = [
  [/^(sts|statefulsets?)$/, 'statefulset'],
  [/^(oset|ordinalsets?)$/, 'ordinalset'],
  [/^(deploy|deployments?)$/, 'deployment'],
  [/^(release|helm)$/, 'release'],
  [/^(ns|namespaces?)$/, 'namespace'],
];
export const SCOPE_WILDCARD = '*';
const PROGRAM = /(^|\/)ordinal(set|\.js)?$/;
/** Images whose own program has the command `backup` too. Ours may have any other name. */
const OTHER_TOOL = /(^|\/)(restic|rustic|resticprofile)([:@][^/]*)?$/;
/** Wrappers that run the program in their arguments, and pass on its exit code. */
const LAUNCHER = /(^|\/)(node|npx|env|nice|ionice|timeout|tini|dumb-init)$/;

export interface BackupCall {
  readonly pod: PodSpec;
  readonly container: Container;
  readonly target: string;
  /**
   * What the command backs up. The subject has the form `statefulset/db`, and either field may be
   * `EVERYTHING`.
   */
  readonly namespace: string;
  readonly subject: string;
  readonly excludedNamespaces: readonly string[];
  /**
   * The command is given a kubeconfig, so it may back up another cluster than the one it runs in.
   */
  readonly hasKubeconfig: boolean;
  /** The command records on its CronJob which PVCs it has stored. */
  readonly isRecorded: boolean;
  /** The backup stops the members, or runs a command in them first. */
  readonly quiesces: boolean;
}

/**
 * Returns the pod's calls of `ordinal backup`. Sidecars are skipped, because their failure does not
 * fail the pod.
 */
export const backupCallsOf = (pod: PodSpec | undefined, namespace: string): BackupCall[] =>
  pod
    ? [...(pod.initContainers ?? []), ...pod.containers]
        .filter(({ restartPolicy }) => restartPolicy !== 'Always')
        .flatMap((container) => callOf(pod, container, namespace) ?? [])
    : [];

/** True if the container runs `ordinal backup` or `ordinal restore`. */
export const handlesBackups = (container: Container) =>
  /^(backup|restore)$/.test(argumentsOf(container, '')[0] ?? '');

/** The arguments of `ordinal`. Empty if the container runs another program. */
function argumentsOf(
  { command = [], args = [], env = [], image = '' }: Container,
  own: string,
): string[] {
  const valueOf = (key: string) => {
    const { value, valueFrom } = env.findLast(({ name }) => name === key) ?? {};
    return valueFrom?.fieldRef?.fieldPath === 'metadata.namespace' ? own : value;
  };
  const words = [...command, ...args].map((word) =>
    word.replaceAll(/\$\((\w+)\)/g, (all, key: string) => valueOf(key) ?? all),
  );
  if (command.length === 0) return OTHER_TOOL.test(image) ? [] : words;
  const program = words.findIndex((word) => PROGRAM.test(word));
  const isRun = program === 0 || (program > 0 && LAUNCHER.test(words[0] ?? ''));
  return isRun ? words.slice(program + 1) : [];
}

function callOf(pod: PodSpec, container: Container, own: string): BackupCall | undefined {
  const { command = [], env = [], image = '' } = container;
  const [name, ...words] = argumentsOf(container, own);
  const call = name === 'backup' ? readBackupArguments(words) : undefined;
  const [target, named] = call?.operands ?? [];
  if (!call || target === undefined) return undefined;
  // `backup list sts/db` can succeed only as a backup into a folder that is named `list`.
  if (call.verb && named !== undefined && !looksLikeObject(named)) return undefined;
  // The command refuses `-n` without a subject.
  if (named === undefined && call.options.namespace && !call.options.allNamespaces)
    return undefined;
  const { namespace = own, kubeconfig, context, before, withoutSnapshots } = call.options;
  const quiesces = before !== undefined || withoutSnapshots === true;
  const isOurs = command.length > 0 || /ordinal/.test(image);
  const scope = scopeOf(named, namespace, isOurs);
  const hasKubeconfig =
    (kubeconfig ?? context) !== undefined || env.some(({ name }) => name === 'KUBECONFIG');
  return (
    scope && {
      pod,
      container,
      target,
      ...scope,
      excludedNamespaces: call.options.excludeNamespace ?? [],
      hasKubeconfig,
      quiesces,
      isRecorded: !!call.options.cronjob,
    }
  );
}

/**
 * A program that is not known to be `ordinal` counts only if it names its subject in Ordinal's
 * syntax.
 */
function scopeOf(named: string | undefined, namespace: string, isOurs: boolean) {
  if (named === undefined) {
    return isOurs ? { namespace: SCOPE_WILDCARD, subject: SCOPE_WILDCARD } : undefined;
  }
  const [name = '', written = isOurs ? 'sts' : ''] = named.split('/').toReversed();
  const [type = ''] = written.split('.');
  const kind = KINDS.find(([words]) => words.test(type))?.[1] ?? (isOurs ? type : undefined);
  if (kind === 'namespace') return { namespace: name, subject: SCOPE_WILDCARD };
  return kind === undefined ? undefined : { namespace, subject: `${kind}/${name}` };
}
