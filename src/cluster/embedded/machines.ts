// Models each node as a machine with a kubelet, a network link and a power switch, so that users
// can partition it or turn it off. Part of the composition root.
import { gitVersion } from '../../core/api/emulated-version.ts';
import type { PersistentVolume, Pod } from '../../core/api/generated/types.ts';
import type { RuleContext } from '../../core/api/kind-rules.ts';
import { uidOf } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import { breakagesOf, NOT_RUNNING } from '../../core/api/ordinal/breakage.ts';
import { nodes, pods } from '../../core/api/resources.ts';
import type { Clock } from '../../core/base/clock.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type { Logger } from '../../core/base/logger.ts';
import type { NodeConnection } from '../../core/base/node-connection.ts';
import type { Random } from '../../core/base/random.ts';
import type { Runnable } from '../../core/base/runnable.ts';
import type { Client } from '../../core/client/client.ts';
import { createClient } from '../../core/client/create-client.ts';
import { createInformerFactory } from '../../core/client/informer-factory.ts';
import type { InformerFactory } from '../../core/client/informer.ts';
import {
  createPartitionableTransport,
  type PartitionableTransport,
} from '../../core/client/partitionable-transport.ts';
import type { Transport } from '../../core/client/transport.ts';
import type { ApiHandler } from '../apiserver/api-request.ts';
import { nodeUser } from '../apiserver/authorization/node-identity.ts';
import type { DiskAttacher } from '../controllers/attachdetach/disk-attacher.ts';
import type { NodeMonitorPeriods } from '../controllers/nodelifecycle/nodelifecycle-controller.ts';
import type { FaultBackend, NodeFault } from '../faults/fault-backend.ts';
import { assertPowerLossSupported } from '../faults/power-loss-support.ts';
import { abortableConnection } from '../node/abortable-connection.ts';
import type { ImageService } from '../node/image/image-service.ts';
import type { KubeletSettings, NodeAgent, NodeAgentOptions } from '../node/kubelet.ts';
import { podDirectories } from '../node/pod-directories.ts';
import type { ContainerRuntime } from '../node/runtime/runtime.ts';
import { diskHoldersOf } from '../node/volume/disk-holders.ts';
import { dropMemoryVolumes } from '../node/volume/drop-memory-volumes.ts';
import { SharedFolders } from '../node/volume/shared-folders.ts';
import type { VolumeDisks } from '../node/volume/volume-disks.ts';
import { linkedVolumes } from '../node/volume/volume-users.ts';
import { createInProcessTransport } from './in-process-transport.ts';
import { CLUSTER_DOMAIN, type ClusterNetworkOptions } from './network.ts';

export interface EmbeddedNode {
  readonly name: string;
  readonly runtime: ContainerRuntime;
  readonly stateDir: string;
  /** The node's own address. */
  readonly address: string;
  /** Absent if the node's pods use the host network. */
  readonly podCable?: PodNetworkLink | undefined;
}

/** The network link between a node's pods and the rest of the cluster. */
export interface PodNetworkLink {
  /** The source address from which the kubelet reaches its pods, even during a partition. */
  readonly agentAddress: string;
  /** Partitions the node's pods. Throws OrdinalError on failure. */
  cut(): Promise<void>;
  plugIn(): Promise<void>;
}

/** The settings that all nodes share. */
export interface MachineSettings extends ClusterNetworkOptions {
  readonly random: Random;
  readonly nodes: readonly EmbeddedNode[];
  /**
   * An additional API server address for pods. If undefined, pods use the same address as other
   * clients.
   */
  readonly podListen: { readonly host: string; readonly port: number } | undefined;
  /** Provides container images to the nodes. Absent if images are not supported. */
  readonly images?: ImageService | undefined;
  readonly imageMode?: 'images' | 'only-images' | 'machine' | undefined;
  /** The disks that enforce volume sizes. Absent if sizes are not enforced. */
  readonly volumeDisks?: VolumeDisks | undefined;
  readonly emulatedVersion: RuleContext['emulatedVersion'];
  /** The timeouts for nodes that send no heartbeats. */
  readonly nodeMonitor: NodeMonitorPeriods;
  readonly kubelet?: KubeletSettings | undefined;
}

interface MachineOptions {
  readonly node: EmbeddedNode;
  /** The kubelet's transport to the API server. */
  readonly transport: Transport;
  /** An administrator's client, which the node's faults do not affect. */
  readonly admin: Client;
  /** The API server's connections to reachable nodes, by node name. */
  readonly connections: Map<string, NodeConnection>;
  readonly disks: VolumeDisks | undefined;
  readonly createAgent: (parts: AgentParts) => NodeAgent;
  readonly createInformers: (client: Client) => InformerFactory;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The kubelet's dependencies that exist only while the node is powered on. */
type AgentParts = Pick<NodeAgentOptions, 'client' | 'informers' | 'agentAddress'>;

type PowerFault = Exclude<NodeFault, 'cut'>;

/** Upstream's default ratio: a Lease is renewed every 10 s, and the grace period is 50 s. */
const HEARTBEATS_PER_GRACE_PERIOD = 5;

export class Machine implements Runnable {
  readonly #options: MachineOptions;
  #cable: PartitionableTransport;
  #running: { readonly agent: NodeAgent; readonly informers: InformerFactory } | undefined;
  #isCut = false;
  /** The node is off while any of these faults is active. */
  readonly #powerFaults = new Set<PowerFault>();
  #started: Promise<void> | undefined;
  /** Aborted when the API server loses its connection to the kubelet. */
  #connected = new AbortController();
  /** Serializes state changes. */
  #turn: Promise<unknown> = Promise.resolve();

  constructor(options: MachineOptions) {
    this.#options = options;
    this.#cable = createPartitionableTransport(options.transport, options.clock);
  }

  /**
   * Starts the node with the faults that it had before. Injected faults persist until they are
   * healed.
   */
  start(): Promise<void> {
    return (this.#started = this.#start());
  }

  async #start(): Promise<void> {
    const { admin, node } = this.#options;
    const object = await admin.resource(nodes).get({ name: node.name }).catch(ignoring(isNotFound));
    for (const { breakage, phase } of object ? breakagesOf(object) : []) {
      if (breakage === 'cut') await this.break('cut', true);
      // A power loss that the previous server did not finish is carried out again.
      else if (breakage === 'stop' || (breakage === 'power-loss' && phase === 'broken')) {
        this.#powerFaults.add(breakage);
      }
    }
    if (!this.#isOff) await this.#inTurn(() => this.#turnOn());
  }

  async stop(): Promise<void> {
    await this.#inTurn(() => this.#letGo());
  }

  /** Injects or heals a fault. Throws Error on failure. */
  async break(breakage: NodeFault, isBroken: boolean): Promise<void> {
    await this.#inTurn(() =>
      breakage === 'cut' ? this.#setCable(isBroken) : this.#setPowerFault(breakage, isBroken),
    );
  }

  /**
   * Freezes the pod's containers that started by `sinceMs`, and resumes its other containers.
   * Returns whether any container is frozen, or is assumed to be if the pod has no sandbox here.
   */
  async freeze(pod: Pod, sinceMs: number | undefined): Promise<boolean> {
    const { runtime } = this.#options.node;
    if (runtime.listPodSandboxes(uidOf(pod)).length === 0) return sinceMs !== undefined;
    const containers = runtime
      .listContainers(uidOf(pod))
      .filter(({ state }) => state === 'running');
    const isOld = (startedAtMs = 0) => sinceMs !== undefined && startedAtMs <= sinceMs;
    for (const { id, startedAtMs } of containers) {
      await runtime.freezeContainer(id, isOld(startedAtMs));
    }
    return containers.some(({ startedAtMs }) => isOld(startedAtMs));
  }

  /** Throws Error if none of the pod's containers is running. */
  async kill(pod: Pod): Promise<void> {
    if ((await this.#killContainers(uidOf(pod))) > 0) return;
    throw new Error(NOT_RUNNING);
  }

  /**
   * Revokes a cloud disk from pods that still use it because their node was unreachable when the
   * disk was detached. Their containers are killed, and cannot start again without the disk.
   */
  async revokeDisk(volume: PersistentVolume): Promise<void> {
    const { node, disks } = this.#options;
    for (const { podUid, revoke } of await diskHoldersOf(podDirectories(node.stateDir), volume)) {
      // A server that is starting does not know yet which containers are running.
      if (!this.#started) throw new Error(`node ${node.name} has not started yet`);
      await this.#started;
      await this.#inTurn(async () => {
        await this.#running?.agent.adopted;
        await revoke(async () => {
          await this.#killContainers(podUid);
          await disks?.release(podUid, volume.spec?.local?.path);
        });
      });
    }
  }

  get #isOff(): boolean {
    return this.#powerFaults.size > 0;
  }

  /** Resolves with the number of killed containers once they have exited. */
  async #killContainers(podUid: string): Promise<number> {
    const { runtime } = this.#options.node;
    const alive = runtime.listContainers(podUid).filter(({ state }) => state !== 'exited');
    await Promise.all(alive.map(({ id }) => runtime.stopContainer(id, 0)));
    return alive.length;
  }

  #inTurn(work: () => Promise<void>): Promise<void> {
    const turn = this.#turn.then(work, work);
    this.#turn = turn.catch(() => {});
    return turn;
  }

  async #setCable(isCut: boolean): Promise<void> {
    const { node } = this.#options;
    if (isCut === this.#isCut) return;
    if (!node.podCable) throw new Error(PLAIN_PROCESSES);
    await (isCut ? node.podCable.cut() : node.podCable.plugIn());
    this.#isCut = isCut;
    if (isCut) {
      this.#cable.cut();
      this.#disconnect();
    } else {
      this.#cable.plugIn();
      if (this.#running) this.#connect(this.#running.agent);
    }
  }

  async #setPowerFault(fault: PowerFault, isBroken: boolean): Promise<void> {
    const { admin, node } = this.#options;
    if (isBroken === this.#powerFaults.has(fault)) return;
    if (!isBroken) {
      this.#powerFaults.delete(fault);
      if (!this.#isOff) await this.#turnOn();
      return;
    }
    if (fault === 'power-loss') await assertPowerLossSupported(admin, node.name);
    this.#powerFaults.add(fault);
    // Suspends the containers before stopping the kubelet, which takes a moment. Otherwise nodes
    // that lose power together could still flush data in that time.
    if (fault === 'power-loss' && this.#running) await this.#suspendContainers();
    await this.#letGo();
    await node.runtime.start();
    try {
      await (fault === 'power-loss' ? this.#losePower() : this.#stopPods());
      const onNode = await admin
        .resource(pods)
        .list({ fieldSelector: `spec.nodeName=${node.name}` });
      await dropMemoryVolumes(podDirectories(node.stateDir).podsDirectory, onNode.items);
    } finally {
      await node.runtime.stop();
    }
  }

  async #suspendContainers(): Promise<void> {
    const { runtime } = this.#options.node;
    const running = runtime.listContainers().filter(({ state }) => state === 'running');
    // A container that has just ended cannot be suspended, and need not be.
    await Promise.allSettled(running.map(({ id }) => runtime.freezeContainer(id, true)));
  }

  async #stopPods(): Promise<void> {
    const { runtime } = this.#options.node;
    await Promise.all(runtime.listPodSandboxes().map(({ id }) => runtime.stopPodSandbox(id)));
  }

  /**
   * Simulates a power loss. The processes are suspended before the disks lose power, so that none
   * acknowledges a lost write. They are killed only afterwards, because closing a file can flush
   * it.
   */
  async #losePower(): Promise<void> {
    const { node, disks } = this.#options;
    const linked = await linkedVolumes(podDirectories(node.stateDir).podsDirectory);
    const paths = [...new Set(linked.map(({ path }) => path))];
    await this.#suspendContainers();
    const cuts = await Promise.allSettled(paths.map(async (path) => disks?.cutPower(path)));
    await this.#stopPods();
    await Promise.all(paths.map(async (path) => disks?.recover(path)));
    for (const cut of cuts) if (cut.status === 'rejected') throw cut.reason;
  }

  async #turnOn(): Promise<void> {
    const { node, transport, clock, logger } = this.#options;
    this.#cable = createPartitionableTransport(transport, clock);
    if (this.#isCut) this.#cable.cut();
    const client = createClient(this.#cable.transport);
    const informers = this.#options.createInformers(client);
    const agentAddress = () => (this.#isCut ? node.podCable?.agentAddress : undefined);
    const agent = this.#options.createAgent({ client, informers, agentAddress });
    this.#running = { agent, informers };
    await informers.start();
    const started = agent.start();
    if (!this.#isCut) {
      this.#connect(agent);
      return await started;
    }
    // The kubelet cannot register until the network fault is healed.
    started.catch((error: unknown) =>
      logger.error('the kubelet of a node did not start', { error: errorMessage(error) }),
    );
  }

  #connect({ connection }: NodeAgent): void {
    const { connections, node } = this.#options;
    this.#connected = new AbortController();
    connections.set(node.name, abortableConnection(this.#connected.signal, connection));
  }

  #disconnect(): void {
    const { connections, node } = this.#options;
    connections.delete(node.name);
    this.#connected.abort(new Error(`the connection to node ${node.name} is lost`));
  }

  /** Stops the kubelet. Containers keep running. */
  async #letGo(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    if (!running) return;
    this.#disconnect();
    if (this.#isCut || this.#isOff) {
      this.#cable.cut();
      this.#cable.end();
    }
    await running.agent.stop();
    await running.informers.stop();
  }
}

const PLAIN_PROCESSES = 'its pods run as plain processes in the host network';

export interface MachineParts {
  readonly handler: ApiHandler;
  readonly admin: Client;
  readonly connections: Map<string, NodeConnection>;
  readonly ports: { portOf(node: EmbeddedNode): Promise<number | undefined> };
  readonly policies: Pick<NodeAgentOptions, 'guardPod'> | undefined;
}

/**
 * Creates the nodes, by name. The kubelet is loaded only if there are nodes, which is rare in
 * tests.
 */
export async function createMachines(
  options: MachineSettings,
  parts: MachineParts,
): Promise<ReadonlyMap<string, Machine>> {
  const machines = new Map<string, Machine>();
  if (options.nodes.length === 0) return machines;
  const { createNodeAgent } = await import('../node/kubelet.ts');
  const { FolderOwners } = await import('../node/volume/folder-owners.ts');
  const { handler, policies, ports, ...others } = parts;
  const { clock, random } = options;
  const sharedFolders = new SharedFolders(clock);
  const mountsOf = (name: string) =>
    options.layout?.nodes[options.nodes.findIndex((node) => node.name === name)]?.mounts;
  const folderOwners = new FolderOwners(parts.admin, mountsOf);
  for (const node of options.nodes) {
    const logger = options.logger.child({ node: node.name });
    const user = nodeUser(node.name);
    const machine = new Machine({
      ...others,
      node,
      clock,
      logger,
      disks: options.volumeDisks,
      transport: createInProcessTransport({ handler, user, userAgent: 'kubelet' }),
      createInformers: (client) => createInformerFactory({ client, clock, random, logger }),
      createAgent: (own) =>
        createNodeAgent({
          ...own,
          ...options.kubelet,
          heartbeatMs: options.nodeMonitor.graceMs / HEARTBEATS_PER_GRACE_PERIOD,
          nodeName: node.name,
          runtime: node.runtime,
          clock,
          random,
          logger,
          stateDir: node.stateDir,
          clusterDns: { ip: options.dns.podAddress, domain: CLUSTER_DOMAIN },
          hostDns: options.dns.machine,
          apiServerAddress: options.podListen ?? { host: '127.0.0.1', port: 443 },
          address: node.address,
          port: () => ports.portOf(node),
          version: gitVersion(options.emulatedVersion),
          images: options.images,
          imageMode: options.imageMode ?? 'images',
          disks: options.volumeDisks,
          mounts: mountsOf(node.name),
          sharedFolders,
          folderOwners,
          guardPod: policies?.guardPod,
        }),
    });
    machines.set(node.name, machine);
  }
  return machines;
}

/** The backend through which the Breakage controller injects faults. */
export function machineFaultBackend(
  machines: ReadonlyMap<string, Machine>,
  disks: VolumeDisks | undefined,
): FaultBackend {
  const machineOf = (name: string) => {
    const machine = machines.get(name);
    if (machine) return machine;
    throw new Error(`node ${name} does not run on this server`);
  };
  return {
    async breakNode(name, breakage, isBroken) {
      if (isBroken || machines.has(name)) await machineOf(name).break(breakage, isBroken);
    },
    killPod: async (pod) => await machineOf(pod.spec?.nodeName ?? '').kill(pod),
    async freezePod(pod, sinceMs) {
      const name = pod.spec?.nodeName ?? '';
      if (sinceMs === undefined && !machines.has(name)) return false;
      return await machineOf(name).freeze(pod, sinceMs);
    },
    async fillVolume({ spec }, isFull) {
      if (!disks) throw new Error('volumes on this machine are directories without a size limit');
      const { path = '', fsType = '' } = spec?.local ?? {};
      await disks.fill(path, fsType, isFull);
    },
  };
}

/**
 * Returns an attacher that revokes a cloud disk from all other nodes. Only one node at a time can
 * then use the disk, whatever the API shows.
 */
export function createExclusiveDiskAttacher(machines: ReadonlyMap<string, Machine>): DiskAttacher {
  return async (volume, nodeName) => {
    for (const [name, machine] of machines) if (name !== nodeName) await machine.revokeDisk(volume);
  };
}
