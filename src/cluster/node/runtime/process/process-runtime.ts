// The fallback runtime for hosts whose kernel refuses namespaces. Pods run as plain host processes:
// - Each pod has its own loopback address to bind (loopback-network.ts), which other machines
//   cannot reach. A server that binds 0.0.0.0 takes that port away from all other pods.
// - Volumes cannot be mounted, and the host's file system is never touched. A volume for /data is a
//   symbolic link $ORDINAL_ROOT/data, and programs are told to look there (volume-paths.ts).
// - A pod has no host name, hosts file or resolv.conf of its own. Replacements for `hostname` and
//   `getent` give scripts the pod's name and the cluster's DNS instead (pod-programs.ts), and a
//   preloaded library gives other programs the names of pods (resolver-variables.ts).
// - Processes are not isolated, and the runtime enforces no resource limits.
import { chmodSync, mkdirSync, symlinkSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { readTextOrEmpty } from '../../../../core/base/read-or-empty.ts';
import { addressPool } from '../address-pool.ts';
import { installSyscallRunner } from '../caller-file.ts';
import type { SyscallList } from '../calls/call-list.ts';
import { setUserAndGroups } from '../calls/processes.ts';
import { addressPlan } from '../cluster-network.ts';
import { commandRunner } from '../command-runner.ts';
import { connectTo } from '../connect-to.ts';
import { environmentOf, searchPath } from '../environment.ts';
import { findExecutable } from '../find-executable.ts';
import { onlyClaimPath } from '../only-claim-path.ts';
import { PodRuntime, type PodRuntimeOptions } from '../pod-runtime.ts';
import { descendantPids, isAlive, sendSignal, type ProcessIdentity } from '../process-identity.ts';
import type { ProcessPlan } from '../process-plan.ts';
import { runningPods, type ContainerRecord } from '../records.ts';
import { RootView } from '../root-view.ts';
import type { ExecRequest, RuntimeDriver } from '../runtime-driver.ts';
import type { ContainerConfig, ContainerRuntime, RuntimeAbilities } from '../runtime.ts';
import type { ContainerPlan } from '../shim.ts';
import { holdLoopbackNetwork } from './loopback-network.ts';
import { pidsWithVariable } from './marked-processes.ts';
import { podHostsPath, writePodPrograms } from './pod-programs.ts';
import { resolverVariables } from './resolver-variables.ts';
import { withVolumePaths } from './volume-paths.ts';

export interface ProcessRuntimeOptions extends PodRuntimeOptions {
  /** The loopback network that the cluster has reserved. */
  readonly podNetwork: string;
  /** 0 to 255: chooses the pod addresses. */
  readonly nodeIndex: number;
  /**
   * The path of a file that contains the `address:port` of the cluster's DNS server while that
   * server is running.
   */
  readonly dnsFile: string;
  /** The folder with a hosts file for each namespace. */
  readonly hostsFolder: string;
  /** The path of our own resolver, if it could be built. */
  readonly resolver?: string | undefined;
  /** A container without a `workingDir` works in the machine's `/`, as in earlier releases. */
  readonly worksInMachineRoot?: boolean;
}

/** Marks every process of a container, also those that left its session. */
const MARKER = 'ORDINAL_CONTAINER_ID';
/**
 * The maximum number of rounds of killing a container's processes. Several rounds may be needed,
 * because processes can fork meanwhile.
 */
const SWEEPS_MAX = 100;

/** The process runtime of one node. */
export function createProcessRuntime(options: ProcessRuntimeOptions): ContainerRuntime {
  return new PodRuntime(options, processDriver(options));
}

/** What plain processes can do here; needs no probe. */
export function processAbilities(): RuntimeAbilities {
  const runAsUser = process.geteuid?.() === 0;
  return {
    podAddress: false,
    hostname: false,
    mounts: false,
    volumeSizes: false,
    pidNamespace: false,
    runAsUser,
    memoryLimit: false,
    cpuLimit: false,
    terminal: true,
    notes: [
      'Pods run as plain processes: their IP addresses are loopback addresses of this ' +
        'machine, and a program that binds to 0.0.0.0 occupies the port for all pods.',
      'Pods use the hostname and DNS of this machine; the commands `hostname` and ' +
        '`getent hosts` behave as in a pod. If the machine has a C compiler or libnss-wrapper, ' +
        'most programs also resolve the names of pods.',
      'Volumes are located under $ORDINAL_ROOT instead of at their mount paths, and their ' +
        'size is not enforced. Paths in commands, arguments and environment variables are ' +
        'rewritten, but paths in files are not.',
      'The processes of all pods can see each other, and resource limits are not enforced.',
      ...(runAsUser
        ? []
        : ['Ordinal does not run as root, so runAsUser and runAsGroup have no effect.']),
    ],
  };
}

function processDriver(options: ProcessRuntimeOptions): RuntimeDriver {
  const { stateDir, podNetwork, nodeIndex, dnsFile } = options;
  const plan = addressPlan(podNetwork);
  const abilities = processAbilities();
  const pool = {
    file: join(stateDir, 'address.json'),
    address: (hostNumber: number) => plan.podAddress(nodeIndex, hostNumber),
  };
  return {
    name: 'process',
    abilities,
    runner: commandRunner(),
    start: async () => installSyscallRunner(stateDir),
    allocateAddress: addressPool(pool),
    setUpPod: async () => {},
    hasOwnUsers: () => process.geteuid?.() !== 0,
    tearDownPod: async () => {},
    // A pod with an address from an earlier loopback network is live only if it still runs, because
    // another cluster may have taken that network.
    async livePods(pods) {
      const inOwnNetwork = pods.filter(({ ip }) => plan.isClusterAddress(ip));
      return new Set([...inOwnNetwork, ...runningPods(stateDir)].map(({ id }) => id));
    },
    createCgroups: () => [],
    updateCgroups: () => [],
    prepareContainer(pod, container, dir) {
      const { hostname, fullyQualifiedName, hostAliases, dns } = pod.config;
      const names = {
        hostname,
        fullyQualifiedName,
        hostAliases,
        ip: pod.ip,
        searches: dns.searches,
      };
      writePodPrograms(join(dir, PROGRAMS), names, dnsFile);
      const of = { pod, container, dir };
      return prepare(abilities, of, programConfig(of, container.config.argv, options));
    },
    programConfig: (of, argv) => programConfig(of, argv, options),
    killContainer: (container, init) => killAll(container, init),
    // Dials the pod's address, because localhost is shared by all programs of the machine.
    dial: ({ ip }, port) => connectTo(ip, port),
    sweepContainer: (container) => killAll(container, undefined),
    cleanUpContainer: async () => {},
    wasOomKilled: () => false,
    planExec: (request) => planExec(abilities, request),
    rootPath: () => '/',
    containerPids: (container, init) => treeOf(container, init),
    cgroupMemoryBytes: () => undefined,
  };
}

function prepare(
  abilities: RuntimeAbilities,
  of: Pick<ExecRequest, 'pod' | 'container' | 'dir'>,
  told: ContainerConfig,
): ContainerPlan {
  const { dir } = of;
  const { config } = of.container;
  const root = join(dir, 'rootfs');
  mkdirSync(root);
  // Lets the container's user traverse these directories to its volumes. The other files in them
  // stay private.
  for (const path of [dirname(dirname(dir)), dirname(dir), dir]) chmodSync(path, 0o711);
  for (const { hostPath, containerPath } of config.mounts) {
    const link = join(root, normalize(`/${containerPath}`));
    mkdirSync(dirname(link), { recursive: true });
    try {
      symlinkSync(hostPath, link);
    } catch (cause) {
      const message = `the volume mount at ${containerPath} overlaps another one`;
      throw new OrdinalError('ORD_CONTAINER_START', message, { cause });
    }
  }
  const cwd = told.workingDir ?? '/';
  const view = new RootView();
  view.add({ at: '/', writable: undefined, lowers: ['/'] });
  const path = findExecutable(view, told.argv[0] ?? '', { path: searchPath(told), cwd });
  const program = { path, argv: told.argv, env: environment(told) };
  const enter = (list: SyscallList) => holdLoopbackNetwork(list, of.pod.ip, of.container.id);
  return { ...planProcess(abilities, told), enter, program, sweep: undefined };
}

/** The folder in a container's directory that is prepended to its PATH. */
const PROGRAMS = 'programs';

function programConfig(
  { pod, container, dir }: Pick<ExecRequest, 'pod' | 'container' | 'dir'>,
  argv: readonly string[],
  { worksInMachineRoot, hostsFolder, resolver }: ProcessRuntimeOptions,
): ContainerConfig {
  const { id, config } = container;
  const root = join(dir, 'rootfs');
  const told = withVolumePaths({ ...config, argv }, root);
  const given = Object.fromEntries(told.env.map(({ name, value }) => [name, value]));
  const hostsFile = join(hostsFolder, pod.config.namespace);
  const podHostsFile = podHostsPath(join(dir, PROGRAMS));
  const preload = resolverVariables(given, { hostsFile, podHostsFile, resolver });
  const own = [
    ...Object.entries(preload).map(([name, value]) => ({ name, value })),
    { name: 'PATH', value: `${join(dir, PROGRAMS)}:${searchPath(told)}` },
    { name: 'ORDINAL_ROOT', value: root },
    { name: MARKER, value: id },
  ];
  const name = { name: 'HOSTNAME', value: pod.config.hostname };
  const workingDir =
    told.workingDir ?? (worksInMachineRoot ? '/' : join(root, onlyClaimPath(config) ?? ''));
  return { ...told, workingDir, env: [name, ...told.env, ...own] };
}

function planExec(abilities: RuntimeAbilities, request: ExecRequest): ProcessPlan {
  const { path, config } = request;
  const program = { path, argv: config.argv, env: environment(config) };
  return { ...planProcess(abilities, config), program };
}

function planProcess(abilities: RuntimeAbilities, { workingDir = '/', user }: ContainerConfig) {
  return {
    enter: () => {},
    newNamespaces: 0,
    pidNamespace: undefined,
    setUp: (list: SyscallList) => list.call('chdir', [list.text(workingDir)]),
    become(list: SyscallList) {
      if (abilities.runAsUser) setUserAndGroups(list, user);
    },
  };
}

function environment(config: ContainerConfig): string[] {
  return environmentOf(config, { passwd: readTextOrEmpty('/etc/passwd') });
}

/**
 * Kills the container's processes repeatedly until no new process appears, because they may fork
 * meanwhile.
 */
function killAll(container: ContainerRecord, init: ProcessIdentity | undefined): void {
  const killed = new Set<number>();
  for (let sweep = 0; sweep < SWEEPS_MAX; sweep++) {
    const found = treeOf(container, init).filter((pid) => !killed.has(pid));
    if (found.length === 0) return;
    for (const pid of found) {
      killed.add(pid);
      sendSignal(pid, 'SIGKILL');
    }
  }
}

/**
 * The container's processes: its first process, the descendants, and all with its marker variable.
 */
function treeOf(container: ContainerRecord, init: ProcessIdentity | undefined): number[] {
  const marked = pidsWithVariable(`${MARKER}=${container.id}`);
  const below = init && isAlive(init) ? [init.pid, ...descendantPids(init.pid)] : [];
  return [...new Set([...marked, ...below])];
}
