// The default runtime: Linux namespaces made with util-linux and iproute2 in the cluster namespace.
// The same for root and for a non-root user; what differs is in SandboxAbilities.
import { readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { HOST_IMAGE } from '../../../../core/api/core/pod/host-programs.ts';
import { errorMessage } from '../../../../core/base/errors.ts';
import { readTextOrEmpty } from '../../../../core/base/read-or-empty.ts';
import { addressPool } from '../address-pool.ts';
import { canExecute, installSyscallRunner } from '../caller-file.ts';
import type { SyscallList } from '../calls/call-list.ts';
import { CLONE, OPEN } from '../calls/linux-calls.ts';
import { close, open, writeText } from '../calls/processes.ts';
import { BRIDGE_NAME, POD_NETWORK_PREFIX_LENGTH } from '../cluster-network.ts';
import { commandRunner, runOrThrow, type CommandRunner } from '../command-runner.ts';
import { connectTo } from '../connect-to.ts';
import { environmentOf, searchPath } from '../environment.ts';
import { findExecutable } from '../find-executable.ts';
import { onlyClaimPath } from '../only-claim-path.ts';
import { PodRuntime, type PodRuntimeOptions } from '../pod-runtime.ts';
import { allPids, sendSignal } from '../process-identity.ts';
import { joinNamespace, type ProcessPlan } from '../process-plan.ts';
import { podDirectory, type ContainerRecord, type PodRecord } from '../records.ts';
import { RootView } from '../root-view.ts';
import type { ExecRequest, RuntimeDriver } from '../runtime-driver.ts';
import type { ContainerConfig, ContainerRuntime } from '../runtime.ts';
import { shellRunner } from '../shell-runner.ts';
import { MOUNTS_DESCRIPTOR, type ContainerPlan } from '../shim.ts';
import { capabilitiesOfMask } from './capabilities.ts';
import { createCgroups, memoryInUse, moveIntoCgroups, oomKilled, removeCgroups } from './cgroup.ts';
import {
  WRITABLE_LAYERS_MOUNT,
  clusterAddressPlan,
  COMMANDS_DIRECTORY,
  DEV_MOUNT,
  deviceTemplate,
} from './cluster-namespace.ts';
import { prepareContainerRoot } from './container-root.ts';
import { untilEgressExists } from './egress-namespace.ts';
import { cachedHostMounts } from './fstab.ts';
import { hideFiles } from './hidden-files.ts';
import { identityFiles } from './identity-files.ts';
import { changeRoot, mountAll, shareMounts } from './mount-calls.ts';
import { ensureNodeNetwork } from './node-network.ts';
import {
  becomePodRoot,
  createUserNamespace,
  hostUidOfPodRoot,
  userNamespaceFile,
} from './own-users.ts';
import { pauseProcess, pidNamespaceFor, startPause } from './pid-namespace.ts';
import { podDialers } from './pod-dialer.ts';
import {
  createPodNamespaces,
  listPodNamespaces,
  podNamespaces,
  podSharedMemory,
  removePodNamespaces,
  type SyscallRunnerContext,
} from './pod-network.ts';
import type { SandboxAbilities } from './probe-sandbox.ts';
import type { ContainerRootOptions } from './root-draft.ts';
import { becomeUser, needsUserNamespace } from './user-calls.ts';

export interface SandboxRuntimeOptions extends PodRuntimeOptions {
  /** 0 to 255: chooses the pod network (cluster-network.ts). */
  readonly nodeIndex: number;
  /** What probeSandbox() found. */
  readonly abilities: SandboxAbilities;
  /** State directory of the cluster namespace (clusterNamespaceCommand). */
  readonly namespaceDir: string;
  /** Host directories that pods must not see: the data directory. */
  readonly hiddenPaths: readonly string[];
  /** A container that runs host programs in place of its image starts in its only PVC. */
  readonly fallbackWorksInPvc?: boolean;
  /**
   * Tests pass a runner that enters the cluster namespace. The server needs none, because it is
   * already inside.
   */
  readonly runner?: CommandRunner;
}

/** The sandbox runtime of one node. The cluster namespace must exist before `start()`. */
export function createSandboxRuntime(options: SandboxRuntimeOptions): ContainerRuntime {
  return new PodRuntime(options, sandboxDriver(options));
}

function sandboxDriver(options: SandboxRuntimeOptions): RuntimeDriver {
  const { stateDir, nodeIndex, abilities } = options;
  const { runner = shellRunner(commandRunner(), `${COMMANDS_DIRECTORY}-${nodeIndex}`) } = options;
  const { podAddress, nodeAddress } = clusterAddressPlan(options.namespaceDir);
  const address = nodeAddress(nodeIndex);
  const podAddresses = addressPool({
    file: join(stateDir, 'address.json'),
    address: (hostNumber: number) => podAddress(nodeIndex, hostNumber),
  });
  const machineMounts = cachedHostMounts(options.clock);
  const dialers = podDialers({ runner, clock: options.clock });
  let caller = '';
  const toolsFor = ({ id }: PodRecord) => ({ runner, caller, dir: podDirectory(stateDir, id) });
  return {
    name: 'sandbox',
    abilities: abilities.runtime,
    runner,
    async start() {
      await addNodeAddress(runner, nodeIndex, address);
      caller = await installCallerInside(runner, stateDir);
      if (abilities.rootLevel === 'single-overlay') await hideFiles(runner);
      return caller;
    },
    allocateAddress: (inUse, hostNetwork) => (hostNetwork ? address : podAddresses(inUse)),
    nodeNetwork: nodeNetworkOf(options, runner, address),
    setUpPod: (pod) => setUpPod(options, toolsFor(pod), pod),
    hasOwnUsers: (pod) => abilities.rootless || hostUidOfPodRoot(pod) !== undefined,
    tearDownPod: async (pod) => {
      const pause = pauseProcess(stateDir, pod);
      if (pause) sendSignal(pause.pid, 'SIGKILL');
      if (!pod.config.hostNetwork) dialers.close(podNamespaces(pod).net ?? '');
      await removePodNamespaces(toolsFor(pod), pod);
    },
    dial: (pod, port) => {
      const { net } = podNamespaces(pod);
      return net === undefined ? connectTo('127.0.0.1', port) : dialers.dial(net, port);
    },
    livePods: async (pods) => {
      if (pods.length === 0) return new Set();
      const named = await listPodNamespaces(runner);
      const lives = (pod: PodRecord) =>
        named.has(pod.id) && (pod.config.processes !== 'pod' || pauseProcess(stateDir, pod));
      return new Set(pods.filter(lives).map(({ id }) => id));
    },
    createCgroups: ({ id, config }) => createCgroups(abilities.cgroups, id, config.limits),
    updateCgroups: ({ id, config, cgroups }, { pid }) => {
      const dirs = createCgroups(abilities.cgroups, id, config.limits);
      const fresh = dirs.filter((dir) => !cgroups.includes(dir));
      if (fresh.length > 0) moveIntoCgroups(fresh, pidsBeside(pid));
      return dirs;
    },
    prepareContainer: (pod, container, dir) =>
      prepare({ ...options, machineMounts }, pod, { ...placed(container, options), dir }),
    // The kernel kills a PID namespace with its first process. In a shared one, the shim kills the
    // rest.
    killContainer: (_container, init) => void sendSignal(init.pid, 'SIGKILL'),
    sweepContainer: () => {},
    cleanUpContainer: async ({ id, cgroups }) => {
      removeCgroups(cgroups);
      if (abilities.changes === 'memory') await runner.run(['rm', '-rf', changesInMemory(id)]);
    },
    wasOomKilled: ({ cgroups }) => oomKilled(cgroups),
    programConfig: ({ container }, argv) => ({ ...placed(container, options).config, argv }),
    planExec: (request) => planExec(abilities, request),
    rootPath: ({ pid }) => `/proc/${pid}/root`,
    containerPids: (_container, { pid }) => pidsBeside(pid),
    cgroupMemoryBytes: ({ cgroups }) => memoryInUse(cgroups),
  };
}

/** Node 0 uses the server's network namespace. So does any node whose own cannot be created. */
function nodeNetworkOf(
  { nodeIndex, logger }: SandboxRuntimeOptions,
  runner: CommandRunner,
  address: string,
) {
  let made: Promise<string | undefined> | undefined;
  return async (others: readonly PodRecord[]) => {
    // No namespace is created while `hostNetwork` pods from an earlier release run in the server's,
    // because they would lose their address.
    const isShared = others.some(({ config, nodeNetwork }) => config.hostNetwork && !nodeNetwork);
    if (nodeIndex === 0 || isShared) return undefined;
    return await (made ??= ensureNodeNetwork(runner, nodeIndex, address).catch((error: unknown) => {
      logger.warn('pods with hostNetwork share their ports', { error: errorMessage(error) });
      return (made = undefined);
    }));
  };
}

async function setUpPod(
  { abilities, stateDir, clock }: SandboxRuntimeOptions,
  tools: SyscallRunnerContext,
  pod: PodRecord,
): Promise<void> {
  await createPodNamespaces(tools, pod);
  if (pod.config.ownUsers && canOwnUsers(abilities)) {
    await createUserNamespace(tools, pod, ['/', stateDir]);
  }
  if (pod.config.processes === 'pod') await startPause(tools.runner, stateDir, pod);
  await untilEgressExists(clock);
}

/**
 * Whether pods can get user namespaces. They cannot if the host's root is itself an overlay, as
 * inside a container, because an overlay does not support ID-mapped mounts.
 */
const canOwnUsers = ({ rootless, rootLevel }: SandboxAbilities) =>
  !rootless && rootLevel === 'overlay';

const changesInMemory = (containerId: string) => `${WRITABLE_LAYERS_MOUNT}/${containerId}`;

/**
 * Adds the node's own address to the bridge. Node 0 uses the gateway's address, which already
 * exists.
 */
async function addNodeAddress(
  runner: CommandRunner,
  nodeIndex: number,
  address: string,
): Promise<void> {
  if (nodeIndex === 0) return;
  const withBits = `${address}/${POD_NETWORK_PREFIX_LENGTH}`;
  await runOrThrow(runner, ['ip', 'addr', 'replace', withBits, 'dev', BRIDGE_NAME], {
    code: 'ORD_POD_NETWORK',
    what: `cannot give node ${nodeIndex} its address`,
  });
}

function prepare(
  options: SandboxRuntimeOptions & Pick<ContainerRootOptions, 'machineMounts'>,
  pod: PodRecord,
  container: ContainerRecord & { dir: string },
): ContainerPlan {
  const { abilities, namespaceDir, stateDir } = options;
  const { config, dir, cgroups } = container;
  const space = pidNamespaceFor(stateDir, pod, config);
  const ownRoot = hostUidOfPodRoot(pod);
  const { view, entries } = prepareContainerRoot(
    {
      dir,
      changes: abilities.changes === 'memory' ? changesInMemory(container.id) : dir,
      level: abilities.rootLevel,
      rootless: abilities.rootless,
      config,
      hiddenPaths: options.hiddenPaths,
      machineMounts: options.machineMounts,
      devTemplate: deviceTemplate(namespaceDir),
      devMount: DEV_MOUNT,
      shmMount: podSharedMemory(pod),
      cgroups,
      hostProcesses: pod.config.processes === 'node',
      ownRoot,
    },
    (original) => identityFiles(pod, config.user, original),
  );
  const cwd = view.resolve(config.workingDir ?? '/');
  view.ensureDirectory(cwd);
  const search = { path: searchPath(config), cwd };
  const path = findExecutable(view, config.argv[0] ?? '', search);
  const available = availableCapabilities();
  return {
    enter(list) {
      for (const file of Object.values(podNamespaces(pod))) joinNamespace(list, file);
      shareMounts(list, entries);
    },
    newNamespaces: CLONE.NEWNS | (space.isNew ? CLONE.NEWPID : 0),
    pidNamespace: space.join,
    setUp(list) {
      joinGroups(list, cgroups);
      setOomScore(list, config);
      if (space.sweep !== undefined) keepMountNamespace(list);
      const users =
        ownRoot === undefined ? undefined : open(list, userNamespaceFile(pod), OPEN.RDONLY);
      mountAll(list, entries, users);
      changeRoot(list, join(dir, 'root'));
      // From inside, a container's cgroups appear as the root cgroups.
      if (cgroups.length > 0) list.call('unshare', [CLONE.NEWCGROUP]);
      list.call('chdir', [list.text(cwd)]);
      if (users) becomePodRoot(list, users);
    },
    become: (list) => becomeUser(list, { config, abilities, available, entry: 'start' }),
    program: { path, argv: config.argv, env: environment(pod, config, view) },
    sweep: space.sweep,
  };
}

/** The container with its working directory. */
function placed<T extends { readonly config: ContainerConfig }>(
  container: T,
  { fallbackWorksInPvc }: SandboxRuntimeOptions,
): T {
  const { config } = container;
  const lacksImage = config.layers === undefined && config.image !== HOST_IMAGE;
  if (!fallbackWorksInPvc || !lacksImage) return container;
  const workingDir = config.workingDir ?? onlyClaimPath(config);
  return { ...container, config: { ...config, workingDir } };
}

function environment(pod: PodRecord, config: ContainerConfig, view: RootView): string[] {
  const passwd = readTextOrEmpty(view.hostPath('/etc/passwd') ?? '');
  return environmentOf(config, { passwd, added: { HOSTNAME: pod.config.hostname } });
}

function joinGroups(list: SyscallList, dirs: readonly string[]): void {
  for (const dir of dirs) writeText(list, join(dir, 'cgroup.procs'), { text: '0' });
}

/** Best effort: lowering the score needs a capability that even root may lack. */
function setOomScore(list: SyscallList, { oomScoreAdj }: ContainerConfig): void {
  if (oomScoreAdj === undefined) return;
  writeText(list, '/proc/self/oom_score_adj', { text: `${oomScoreAdj}`, optional: true });
}

/**
 * Keeps the mount namespace open for the shim, which uses it to identify the container's processes
 * in a shared PID namespace.
 */
function keepMountNamespace(list: SyscallList): void {
  const namespace = open(list, '/proc/self/ns/mnt', OPEN.RDONLY);
  list.call('dup3', [namespace, MOUNTS_DESCRIPTOR, 0]);
  close(list, namespace);
}

function planExec(abilities: SandboxAbilities, request: ExecRequest): ProcessPlan {
  const { pod, container, init, path, config } = request;
  const { cgroups } = container;
  const namespace = (name: string) => `/proc/${init.pid}/ns/${name}`;
  const available = availableCapabilities();
  const ownRoot = hostUidOfPodRoot(pod);
  const root = new RootView();
  root.add({ at: '/', writable: undefined, lowers: [`/proc/${init.pid}/root`] });
  return {
    enter(list) {
      joinGroups(list, cgroups);
      setOomScore(list, config);
    },
    newNamespaces: 0,
    pidNamespace: pod.config.processes === 'node' ? undefined : namespace('pid'),
    setUp(list) {
      const others = ['uts', 'ipc', 'net', ...(cgroups.length > 0 ? ['cgroup'] : [])];
      // Open the user namespace first: it is joined last, when our /proc is no longer visible.
      const isInside = needsUserNamespace(config, abilities) || ownRoot !== undefined;
      const user = isInside ? open(list, namespace('user'), OPEN.RDONLY) : undefined;
      for (const name of [...others, 'mnt']) joinNamespace(list, namespace(name));
      if (user && ownRoot !== undefined) becomePodRoot(list, user);
      else if (user) list.call('setns', [user, 0], { failure: 'cannot join the user namespace' });
      list.call('chdir', [list.text(config.workingDir ?? '/')]);
    },
    become: (list) => becomeUser(list, { config, abilities, available, entry: 'join' }),
    program: { path, argv: config.argv, env: environment(pod, config, root) },
    ...(ownRoot === undefined ? {} : { inputOwner: ownRoot + config.user.uid }),
  };
}

/** Falls back to the cluster's tmpfs if the data directory is `noexec`. */
async function installCallerInside(runner: CommandRunner, stateDir: string): Promise<string> {
  const path = installSyscallRunner(stateDir);
  if (canExecute(path)) return path;
  const inside = '/run/ordinal/caller';
  await runOrThrow(runner, ['install', '-m', '755', path, inside], {
    code: 'ORD_RUNTIME',
    what: 'cannot install the program that starts containers',
  });
  return inside;
}

function availableCapabilities(): ReadonlySet<string> {
  const mask = /^CapBnd:\s+([0-9a-f]+)/m.exec(readTextOrEmpty('/proc/self/status'))?.[1] ?? '0';
  return capabilitiesOfMask(mask);
}

/** The PIDs in the same PID and mount namespaces as a container's first process. */
function pidsBeside(init: number): number[] {
  const own = namespacesOf(init);
  return allPids().filter((pid) => own !== undefined && namespacesOf(pid) === own);
}

function namespacesOf(pid: number): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/ns/pid`) + readlinkSync(`/proc/${pid}/ns/mnt`);
  } catch {
    return undefined;
  }
}
