// Looks at the processes, the files and the disk in the container of a Redis.
import type { Pod } from '../../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../../../core/api/meta/object.ts';
import { shellWord } from '../../../../../core/base/pure/shell-words.ts';
import { withTimeout } from '../../../../../core/base/with-timeout.ts';
import { execInPod } from '../../../../../core/client/exec.ts';
import type { OpenCluster } from '../../../../../core/client/open-cluster.ts';
import { isBelow } from '../../../../catalog/plan/data/data-paths.ts';
import type { DatabaseContainer } from '../../../../catalog/plan/data/servers.ts';
import { mountsOf } from '../../../../catalog/plan/data/workload.ts';
import { containerStatusOf } from '../../../../stops/plan/lost-data.ts';
import { namedPathsOf, withKubeletVariables, type SettingSources } from './server-settings.ts';

export interface RedisContainer {
  readonly cluster: OpenCluster;
  readonly pod: Pod;
  readonly server: DatabaseContainer;
  readonly signal: AbortSignal;
}

/** Begins each part of a script's output. The part's name follows on the same line. */
export const PART = '--ordinal-redis-part';
const PRELUDE = String.raw`part() { printf '\n%s %s\n' ${PART} "$1"; }`;
/** Each script takes milliseconds, unless the server is busy or the node is lost. */
const SCRIPT_MS_MAX = 30_000;
const FILE_BYTES_MAX = 2 ** 18;
const FILES_MAX = 64;
/** A command names a script, which writes a file, which includes another, which names an ACL. */
const NAMING_DEPTH_MAX = 4;

type Parts = readonly (readonly [name: string, text: string])[];

/** Returns the parts that the script prints, or undefined if it did not run to its end. */
export async function runScript(
  { cluster, pod, server, signal }: RedisContainer,
  script: string,
  stdin?: string,
): Promise<Parts | undefined> {
  const { connection, exec = (call) => execInPod(connection, call) } = cluster;
  const outcome = await exec({
    namespace: namespaceOf(pod),
    pod: nameOf(pod),
    container: server.container.name,
    command: ['sh', '-c', `${PRELUDE}\n${script}\npart end`],
    ...(stdin !== undefined && { stdin }),
    signal: withTimeout(signal, SCRIPT_MS_MAX),
  }).catch(() => signal.throwIfAborted());
  const parts = (outcome?.stdout.toString().split(`\n${PART} `).slice(1) ?? []).map((part) => {
    const [name = ''] = part.split('\n', 1);
    return [name, part.slice(name.length + 1)] as const;
  });
  return parts.pop()?.[0] === 'end' ? parts : undefined;
}

export const textOf = (parts: Parts, name: string) => parts.find(([own]) => own === name)?.[1];

export interface ServerProcess {
  readonly pid: number;
  /** Redis replaces its arguments with a title, such as `redis-server *:6379`. */
  readonly words: readonly string[];
  /** Empty unless the scripts run as the same user. */
  readonly directory: string;
  readonly user: number;
  readonly groups: readonly number[];
}

export interface ContainerLook {
  readonly sources: SettingSources;
  /** The servers, without Sentinels and the children that write dumps. */
  readonly servers: readonly ServerProcess[];
  /** For each mount path of a PVC, the path that a program sees after it has entered it. */
  readonly realMounts: ReadonlyMap<string, string>;
  /** The user of the scripts. */
  readonly user: number;
}

/** A pod may share its processes, so only those with this container's mounts count. */
const listProcesses = (names: string) => String.raw`part variables; cat /proc/$$/environ
read -r own </proc/$$/mountinfo
for process in /proc/[0-9]*; do
  read -r name <$process/comm && case $name in ${names}) ;; *) [ $process = /proc/$$ ] ;; esac &&
  read -r mounts <$process/mountinfo && [ "$mounts" = "$own" ] || continue
  if [ $process = /proc/$$ ]; then part self; else part process; fi
  echo "$(readlink $process/cwd)"; cat $process/status; printf '\0'; cat $process/cmdline
done 2>/dev/null`;

/** Undefined if the container has no shell, or cannot be reached. */
export async function lookAtContainer(target: RedisContainer): Promise<ContainerLook | undefined> {
  const { container, workload } = target.server;
  const mounts = workload.disks.flatMap((disk) => mountsOf(container, disk));
  const resolving = mounts.map(
    ({ mountPath }, at) => `part ${at}; readlink -f "$ORDINAL_ROOT"${shellWord(mountPath)}`,
  );
  // Plain processes see all processes of the machine, and have the same mounts.
  const isPlain = containerStatusOf(target.pod, container)?.containerID?.startsWith('process://');
  const listing = listProcesses(isPlain ? '*-server' : '*');
  const parts = await runScript(target, [listing, ...resolving].join('\n'));
  const self = parts && textOf(parts, 'self');
  if (!parts || !self) return undefined;
  const realMounts = new Map(
    mounts.map(({ mountPath }, at) => [mountPath, textOf(parts, `${at}`)?.trim() || mountPath]),
  );
  const processes = parts
    .flatMap(([name, text]) => (name === 'process' ? processOf(text) : []))
    .filter(
      ({ directory }) =>
        !isPlain || [...realMounts.values()].some((path) => isBelow(directory, path)),
    );
  const pairs = (textOf(parts, 'variables') ?? '').split('\0').map((pair) => pair.split(/=(.*)/s));
  const variables = new Map(pairs.map(([name = '', value = '']) => [name, value]));
  const { user, directory: start } = processOf(self);
  variables.set('PWD', start);
  const written = [...(container.command ?? []), ...(container.args ?? [])];
  const commands = [withKubeletVariables(written, variables), ...processes.map((one) => one.words)];
  const servers = processes.filter(isServer);
  const sources = { commands, variables, files: new Map() };
  return { sources, servers, realMounts, user };
}

function processOf(text: string): ServerProcess {
  const [status = '', ...words] = text.split('\0');
  const numbers = (field: string) =>
    (new RegExp(`^${field}:(.*)`, 'm').exec(status)?.[1]?.match(/\d+/g) ?? []).map(Number);
  return {
    pid: numbers('Pid')[0] ?? 0,
    words: words.slice(0, words.findLastIndex((word) => word !== '') + 1),
    directory: status.split('\n', 1)[0]!,
    user: numbers('Uid')[1] ?? 0,
    groups: [...numbers('Gid'), ...numbers('Groups')],
  };
}

/** The title shows a server even if its program has another name. */
const SERVER =
  /^\S*(redis|valkey|keydb)[\w-]*-server(\s|$)|^\S+ (\S*:\d+|unixsocket:\S+)( \[cluster\])? *$/;

const isServer = ({ words }: ServerProcess) =>
  SERVER.test(words[0] ?? '') &&
  !/^\w+-(rdb|aof|module)-/.test(words[0] ?? '') &&
  !/\[sentinel\]|--sentinel\b/.test(words.join(' '));

/** Adds the files at `paths`, and all files that the sources name directly or through others. */
export async function withNamedFiles(
  target: RedisContainer,
  given: SettingSources,
  paths: readonly string[] = [],
): Promise<SettingSources> {
  const files = new Map(given.files);
  const sources = { ...given, files };
  const asked = new Set(files.keys());
  for (let depth = 0; depth < NAMING_DEPTH_MAX; depth++) {
    const named = namedPathsOf({ ...sources, commands: [...given.commands, paths] });
    const wanted = named.filter((path) => !asked.has(path)).slice(0, FILES_MAX);
    if (wanted.length === 0) break;
    for (const path of wanted) asked.add(path);
    const script = `for file in ${wanted.join(' ')}; do
  path=$ORDINAL_ROOT$file; [ -f "$path" ] || path=$file
  if [ -f "$path" ] && [ -r "$path" ]; then part "$file"; head -c ${FILE_BYTES_MAX} "$path"; fi
done`;
    for (const [path, text] of (await runScript(target, script)) ?? []) files.set(path, text);
  }
  return sources;
}

export interface DiskLook {
  /** Undefined if the image has no `df`. */
  readonly freeBytes: number | undefined;
  readonly isWritable: boolean;
  readonly lacksDump: boolean;
}

interface DumpPlace {
  readonly directory: string;
  readonly file: string | undefined;
  readonly process: ServerProcess;
  /** The user of the scripts. */
  readonly user: number;
}

export async function lookAtDisk(target: RedisContainer, place: DumpPlace): Promise<DiskLook> {
  const { directory, file, process, user } = place;
  const script = `directory=${shellWord(directory)}
part space; df -Pk "$directory"
part mode; stat -c '%u %g %a' "$directory"
[ -w "$directory" ] || part read-only
[ ! -x "$directory" ] || [ -e "$directory"/${shellWord(file ?? '')} ] || part no-dump`;
  const parts = (await runScript(target, script)) ?? [];
  const free = /(\d+)\s+\d+%/.exec(textOf(parts, 'space') ?? '')?.[1];
  const [owner, group, mode = '777'] = textOf(parts, 'mode')?.match(/\d+/g) ?? [];
  // An entrypoint that starts as root lets the server continue as another user.
  const shift = Number(owner) === process.user ? 6 : process.groups.includes(Number(group)) ? 3 : 0;
  const modeAllows = process.user === 0 || ((Number.parseInt(mode, 8) >> shift) & 3) === 3;
  return {
    freeBytes: free === undefined ? undefined : 1024 * Number(free),
    isWritable: user === process.user ? textOf(parts, 'read-only') === undefined : modeAllows,
    lacksDump: textOf(parts, 'no-dump') !== undefined,
  };
}
