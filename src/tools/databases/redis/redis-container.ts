// Looks at the processes, the files and the disk in the container of a Redis.
import { containerStatusOf } from '../../../core/api/core/pod/container-status.ts';
import type { Pod } from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { shellWord } from '../../../core/base/pure/shell-words.ts';
import { withTimeout } from '../../../core/base/with-timeout.ts';
import { ExecFailure } from '../../../core/client/exec-stream.ts';
import { execIn, type OpenCluster } from '../../../core/client/open-cluster.ts';
import { isBelow } from '../../catalog/plan/data/data-paths.ts';
import { serversOfPod, type DatabaseContainer } from '../../catalog/plan/data/servers.ts';
import { mountsOf } from '../../catalog/plan/data/workload.ts';
import { commandOf, filesInManifests, sourcesInManifests } from './manifest-settings.ts';
import { namedPathsOf, type SettingSources } from './server-settings.ts';

export interface RedisContainer {
  readonly cluster: OpenCluster;
  readonly pod: Pod;
  readonly server: DatabaseContainer;
  readonly signal: AbortSignal;
  /** Scripts cannot look into it, so its settings come from the manifests. */
  readonly isBare?: boolean;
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

/** Some container runtimes report that as an error of the request, and others as the output. */
const NOT_FOUND = /executable file.*not found|\bexec\b.*no such file or directory/i;

/** Returns the output, or why there is none. It throws only if the operation is aborted. */
export async function runProgram(
  { cluster, pod, server, signal }: RedisContainer,
  command: readonly string[],
  stdin?: string,
): Promise<{ readonly output: string } | 'not-found' | 'unreachable'> {
  try {
    const { exitCode, stdout, stderr } = await execIn(cluster, {
      namespace: namespaceOf(pod),
      pod: nameOf(pod),
      container: server.container.name,
      command,
      ...(stdin !== undefined && { stdin }),
      signal: withTimeout(signal, SCRIPT_MS_MAX),
    });
    const output = stdout.toString();
    return exitCode !== 0 && NOT_FOUND.test(output + stderr.toString()) ? 'not-found' : { output };
  } catch (error) {
    signal.throwIfAborted();
    const isMissing = error instanceof ExecFailure && NOT_FOUND.test(error.message);
    return isMissing ? 'not-found' : 'unreachable';
  }
}

async function tryScript(target: RedisContainer, script: string, stdin?: string) {
  const ran = await runProgram(target, ['sh', '-c', `${PRELUDE}\n${script}\npart end`], stdin);
  if (typeof ran === 'string') return ran;
  const parts = ran.output
    .split(`\n${PART} `)
    .slice(1)
    .map((part) => {
      const [name = ''] = part.split('\n', 1);
      return [name, part.slice(name.length + 1)] as const;
    });
  return parts.pop()?.[0] === 'end' ? parts : 'unreachable';
}

/** Returns the parts that the script prints, or undefined if it did not run to its end. */
export async function runScript(
  target: RedisContainer,
  script: string,
  stdin?: string,
): Promise<Parts | undefined> {
  const parts = target.isBare ? undefined : await tryScript(target, script, stdin);
  return typeof parts === 'string' ? undefined : parts;
}

/** Plain processes see all processes of the machine, and have its mounts. */
export const isPlainProcess = ({ pod, server }: RedisContainer) =>
  containerStatusOf(pod, server.container)?.containerID?.startsWith('process://') === true;

export const textOf = (parts: Parts, name: string) => parts.find(([own]) => own === name)?.[1];

export interface ServerProcess {
  /** It is the container's main process, or there is no shell that could swallow SIGTERM. */
  readonly getsSignal: boolean;
  /** Redis replaces its arguments with a title, such as `redis-server *:6379`. */
  readonly words: readonly string[];
  /** Empty unless the scripts run as the same user. */
  readonly directory: string;
  readonly user: number;
  readonly groups: readonly number[];
}

export interface ContainerLook {
  readonly hasShell: boolean;
  readonly isBare: boolean;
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

/** Undefined if the container cannot be reached. */
export async function lookAtContainer(target: RedisContainer): Promise<ContainerLook | undefined> {
  const { container, workload } = target.server;
  const mounts = workload.disks.flatMap((disk) => mountsOf(container, disk));
  const resolving = mounts.map(
    ({ mountPath }, at) => `part ${at}; readlink -f "$ORDINAL_ROOT"${shellWord(mountPath)}`,
  );
  const isPlain = isPlainProcess(target);
  const listing = listProcesses(isPlain ? '*-server' : '*');
  const listed = await tryScript(target, [listing, ...resolving].join('\n'));
  if (listed === 'unreachable') return undefined;
  const [hasShell, parts] = listed === 'not-found' ? [false, []] : [true, listed];
  const realMounts = new Map(
    mounts.map(({ mountPath }, at) => [mountPath, textOf(parts, `${at}`)?.trim() || mountPath]),
  );
  const isCommand = /(^|\/)(redis|valkey|keydb)-server$/.test(container.command?.[0] ?? '');
  const self = textOf(parts, 'self') ?? '';
  if (!/^Pid:/m.test(self)) {
    const unseen = { ...processOf(''), getsSignal: isCommand || !hasShell };
    // A sidecar's client would reach the server of another container.
    const hasServer = serversOfPod(workload.pod).some((one) => one.container === container);
    const [sources, servers] = [sourcesInManifests(target), hasServer ? [unseen] : []];
    return { hasShell, isBare: true, sources, servers, realMounts, user: unseen.user };
  }
  const processes = parts
    .flatMap(([name, text]) => (name === 'process' ? processOf(text, isCommand) : []))
    .filter(
      ({ directory }) =>
        !isPlain || [...realMounts.values()].some((path) => isBelow(directory, path)),
    );
  const pairs = (textOf(parts, 'variables') ?? '').split('\0').map((pair) => pair.split(/=(.*)/s));
  const variables = new Map(pairs.map(([name = '', value = '']) => [name, value]));
  const { user, directory: start } = processOf(self);
  variables.set('PWD', start);
  const commands = [commandOf(container, variables), ...processes.map((one) => one.words)];
  const servers = processes.filter(isServer);
  const sources = { commands, variables, files: new Map() };
  return { hasShell, isBare: false, sources, servers, realMounts, user };
}

function processOf(text: string, isCommand = false): ServerProcess {
  const [status = '', ...words] = text.split('\0');
  const numbers = (field: string) =>
    (new RegExp(`^${field}:(.*)`, 'm').exec(status)?.[1]?.match(/\d+/g) ?? []).map(Number);
  return {
    // If the pod shares its processes, a main process is not 1, but its parent is outside the pod.
    getsSignal: isCommand || numbers('Pid')[0] === 1 || numbers('PPid')[0] === 0,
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
    const read = (await runScript(target, script)) ?? filesInManifests(target.server, wanted);
    for (const [path, text] of read) files.set(path, text);
  }
  return sources;
}

export interface DiskLook {
  /** Undefined if the image has no `df`. */
  readonly freeBytes: number | undefined;
  readonly isWritable: boolean;
  /** Also true if that is not known. */
  readonly lacksDump: boolean;
  readonly lastDumpBytes: number | undefined;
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
part size; stat -c %s "$directory"/${shellWord(file ?? 'dump.rdb')}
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
    lacksDump: parts.length === 0 || textOf(parts, 'no-dump') !== undefined,
    lastDumpBytes: Number(textOf(parts, 'size')) || undefined,
  };
}
