// `ordinal run`: runs a host program in the cluster's network, with the caller's files and
// permissions. This lets database clients reach the member addresses that a database advertises.
import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { constants, hostname, tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { OrdinalError } from '../../../core/base/errors.ts';
import { quotedOrdinal } from '../../../core/shell/printed-commands.ts';
import { hostDns } from '../../node/host-files.ts';
import { DNS_SERVICE_ADDRESS } from '../../node/runtime/cluster-network.ts';
import { TOOL_PATH } from '../../node/runtime/command-runner.ts';
import { dnsFile, writePodPrograms } from '../../node/runtime/process/pod-programs.ts';
import { hostsFolder, resolverVariables } from '../../node/runtime/process/resolver-variables.ts';
import { enterClusterNetwork } from '../../node/runtime/sandbox/cluster-namespace.ts';
import { dataDirectory } from '../directory/data-directory.ts';
import { clusterLocationArguments } from '../lifecycle/cluster-location.ts';
import { assertNotRootCluster } from '../lifecycle/root-cluster.ts';
import { provideResolver } from '../resolver/provide-resolver.ts';
import { requestNetwork } from './network-request.ts';

export interface RunOptions {
  readonly dataDir: string;
  readonly namespace: string;
  readonly argv: readonly string[];
}

/**
 * How often to check for the egress route, 50 ms apart. The wait is limited, because a cluster
 * whose server is down may have no egress.
 */
const EGRESS_TRIES = 60;

/**
 * Runs a program with the cluster's DNS. $1 is a directory of resolver files that are mounted over
 * the host's. $2 and $3 are the caller's user and group, if the cluster has a user namespace. $4 is
 * the number of polls for the egress route, which may not exist yet. The remaining arguments are
 * the program.
 */
const SCRIPT = `set -e
dir=$1 user=$2 group=$3 tries=$4
shift 4
while [ $tries -gt 0 ] && ! grep -q '[[:space:]]00000000[[:space:]]' /proc/net/route; do
  sleep 0.05
  tries=$((tries - 1))
done
for name in resolv.conf hosts nsswitch.conf; do
  [ ! -e /etc/$name ] || mount --bind "$dir/$name" /etc/$name
done
[ ! -d /run/nscd ] || mount -t tmpfs none /run/nscd # it would answer with the machine's names
rm -r "$dir"
[ -z "$user" ] || set -- unshare --user --map-user="$user" --map-group="$group" -- "$@"
exec "$@"`;

/**
 * Runs the program in the cluster's network. This process then exits with the program's exit code,
 * or by the same signal.
 */
export async function runInClusterNetwork({
  dataDir,
  namespace,
  argv,
}: RunOptions): Promise<never> {
  const directory = dataDirectory(dataDir);
  assertNotRootCluster(directory, 'run');
  const { runtime } = directory;
  const enter = enterClusterNetwork(runtime);
  if (!enter && existsSync(dnsFile(runtime)))
    return await runBesideProcesses({ runtime, namespace, argv });
  if (!enter) {
    throw new OrdinalError('ORD_NO_NETWORK', 'no running cluster has a pod network to join', {
      action: `start one with ${quotedOrdinal('up', '--detach', ...clusterLocationArguments(dataDir))}`,
    });
  }
  const files = writeFiles(namespace);
  const ids = enter.isOtherUser ? [process.getuid?.(), process.getgid?.()] : ['', ''];
  const tries = requestNetwork(runtime) ? EGRESS_TRIES : 0;
  const settings = [files, ...ids, tries].map(String);
  const script = ['sh', '-c', SCRIPT, 'ordinal', ...settings, ...argv];
  const [command = '', ...args] = [...enter.argv, 'unshare', '--mount', ...script];
  return await endAs(spawn(command, args, { stdio: 'inherit' }), files);
}

/**
 * Runs the program for a cluster whose pods are plain processes. They are already in the host
 * network, so the program needs only the cluster's DNS names.
 */
async function runBesideProcesses({
  runtime,
  namespace,
  argv,
}: Pick<RunOptions, 'namespace' | 'argv'> & { readonly runtime: string }): Promise<never> {
  const dir = mkdtempSync(join(tmpdir(), 'ordinal-run-'));
  const name = hostname();
  const ip = '127.0.0.1';
  const names = { hostname: name, fullyQualifiedName: undefined, ip };
  writePodPrograms(dir, { ...names, searches: clusterDomains(namespace) }, dnsFile(runtime));
  const [command = '', ...args] = argv;
  const hostsFile = join(hostsFolder(runtime), basename(namespace));
  const resolver = await provideResolver(hostsFolder(runtime));
  const env = {
    ...process.env,
    ...resolverVariables(process.env, { hostsFile, resolver }),
    PATH: `${dir}:${process.env['PATH'] ?? TOOL_PATH}`,
  };
  return await endAs(spawn(command, args, { stdio: 'inherit', env }), dir);
}

/** Waits for the child, removes `files`, and exits with the child's exit code or signal. */
async function endAs(child: ChildProcess, files: string): Promise<never> {
  const release = passSignals((signal) => child.kill(signal));
  const [code, signal] = await new Promise<[number | null, NodeJS.Signals | null]>(
    (resolve, reject) => {
      child.once('error', reject);
      child.once('exit', (...result) => resolve(result));
    },
  );
  rmSync(files, { recursive: true, force: true });
  release();
  if (signal) process.kill(process.pid, signal);
  process.exit(code ?? 128 + (signal ? constants.signals[signal] : 0));
}

const PASSED: readonly NodeJS.Signals[] = ['SIGTERM', 'SIGHUP', 'SIGUSR1', 'SIGUSR2', 'SIGCONT'];
/**
 * Signals that a terminal sends to the child program directly, so they are forwarded only without a
 * terminal.
 */
const OF_TERMINAL: readonly NodeJS.Signals[] = ['SIGINT', 'SIGQUIT'];

function passSignals(pass: (signal: NodeJS.Signals) => void): () => void {
  const hasTerminal = process.stdin.isTTY || process.stdout.isTTY || process.stderr.isTTY;
  const ignore = () => {};
  const listeners = [
    ...PASSED.map((signal) => [signal, pass] as const),
    ...OF_TERMINAL.map((signal) => [signal, hasTerminal ? ignore : pass] as const),
  ];
  for (const [signal, listener] of listeners) process.on(signal, listener);
  return () => {
    for (const [signal, listener] of listeners) process.off(signal, listener);
  };
}

const clusterDomains = (namespace: string) => [
  `${namespace}.svc.cluster.local`,
  'svc.cluster.local',
  'cluster.local',
];

function writeFiles(namespace: string): string {
  const dir = mkdtempSync(join(tmpdir(), 'ordinal-run-'));
  const search = [...clusterDomains(namespace), ...hostDns().searches].join(' ');
  const files = {
    'resolv.conf': `search ${search}\nnameserver ${DNS_SERVICE_ADDRESS}\noptions ndots:5\n`,
    // The cluster's DNS already serves the entries of the host's /etc/hosts.
    hosts: `127.0.0.1 localhost\n::1 localhost\n127.0.1.1 ${hostname()}\n`,
    'nsswitch.conf': `${otherNameSources()}\nhosts: files dns\n`,
  };
  for (const [name, text] of Object.entries(files))
    writeFileSync(join(dir, name), text, { mode: 0o644 });
  return dir;
}

/** The host's nsswitch.conf without its `hosts` line: the sources of users, groups and so on. */
function otherNameSources(): string {
  try {
    return readFileSync('/etc/nsswitch.conf', 'utf8').replace(/^\s*hosts:.*$/gm, '');
  } catch {
    return '';
  }
}
