// The kubelet: runs the pods that are bound to this node, and reports their status to the API
// server. This file assembles its parts; read kubelet-lifecycle.ts and pod-workers.ts first.
import type { Pod } from '../../core/api/generated/types.ts';
import { namespacedName, uidOf } from '../../core/api/meta/object.ts';
import { pods, services } from '../../core/api/resources.ts';
import type { Clock } from '../../core/base/clock.ts';
import type { Logger } from '../../core/base/logger.ts';
import type { NodeConnection } from '../../core/base/node-connection.ts';
import type { Random } from '../../core/base/random.ts';
import type { Runnable } from '../../core/base/runnable.ts';
import type { Client } from '../../core/client/client.ts';
import type { EventRecorder } from '../../core/client/controller-context.ts';
import { createEventRecorder } from '../../core/client/event-recorder.ts';
import type { Informer, InformerFactory } from '../../core/client/informer.ts';
import { createNodeConnection } from './connection.ts';
import { createContainerImages, type ContainerImages } from './container-images.ts';
import { createContainerLauncher } from './container-launcher.ts';
import { createCsi } from './csi/create-csi.ts';
import { EvictionManager, type FreeSpaceReader } from './eviction-manager.ts';
import { hostDns, mayChangeOwner } from './host-files.ts';
import { ImageGarbageCollector } from './image-garbage.ts';
import type { ImageService } from './image/image-service.ts';
import { KubeletLifecycle } from './kubelet-lifecycle.ts';
import { NodeLogs } from './logs/node-logs.ts';
import { diskSpace, memorySpace, nodeInfo } from './node-facts.ts';
import { NodeStatusKeeper } from './node-status.ts';
import { measureNodeStorage } from './node-storage.ts';
import { admitPod, admitResize } from './plan/admit-pod.ts';
import type { DnsSettings } from './plan/pod-dns.ts';
import { podDirectories } from './pod-directories.ts';
import { createPodEvents } from './pod-events.ts';
import type { PodWorkerOptions } from './pod-worker.ts';
import { PodWorkers } from './pod-workers.ts';
import { createProbeManager } from './probe/probe-manager.ts';
import { commandRunner } from './runtime/command-runner.ts';
import type { ContainerRuntime } from './runtime/runtime.ts';
import { StatusManager } from './status-manager.ts';
import { CloudDisks } from './volume/cloud-disks.ts';
import type { FolderOwners } from './volume/folder-owners.ts';
import type { NodeMount } from './volume/node-mounts.ts';
import { createObjectReader } from './volume/object-reader.ts';
import type { SharedFolders } from './volume/shared-folders.ts';
import { createTokenSource } from './volume/token-source.ts';
import type { VolumeDisks } from './volume/volume-disks.ts';
import { createVolumeManager, type VolumeManager } from './volume/volume-manager.ts';

/** What users configure for all kubelets; see `ordinal up --help`. */
export interface KubeletSettings {
  /** The longest delay of CrashLoopBackOff; default: 5 minutes. */
  readonly maxRestartDelayMs?: number | undefined;
  /** `anonymous`: each VOLUME of an image gets a directory of its own. Default: `ignore`. */
  readonly imageVolumes?: 'ignore' | 'anonymous' | undefined;
}

export interface NodeAgentOptions extends KubeletSettings {
  readonly nodeName: string;
  readonly client: Client;
  /** The caller starts the informers, before or while the kubelet starts. */
  readonly informers: InformerFactory;
  /** Not started; the kubelet starts and stops it. */
  readonly runtime: ContainerRuntime;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /**
   * The directory for all state that the kubelet keeps about its pods. Only this kubelet may use
   * it.
   */
  readonly stateDir: string;
  readonly clusterDns: { readonly ip: string; readonly domain: string };
  /** The host's current DNS settings. Default: those of its resolv.conf. */
  readonly hostDns?: (() => DnsSettings) | undefined;
  /** Where pods find the API server. */
  readonly apiServerAddress: { readonly host: string; readonly port: number };
  /** Maps paths of the node to other paths on the host. */
  readonly mounts?: readonly NodeMount[] | undefined;
  /** The folders that the pods of all nodes on this machine write to. */
  readonly sharedFolders?: SharedFolders | undefined;
  readonly folderOwners?: FolderOwners | undefined;
  /** InternalIP of the node and hostIP of its pods. */
  readonly address: string;
  /** The port at which the kubelet's API is served. Default: the standard one. */
  readonly port?: (() => Promise<number | undefined>) | undefined;
  /** The source address for connections to pods; undefined means any. */
  readonly agentAddress?: (() => string | undefined) | undefined;
  /**
   * Called with the pod's address before each container start. The container waits until the pod's
   * NetworkPolicies are enforced.
   */
  readonly guardPod?: PodWorkerOptions['guardPod'];
  /** The heartbeat interval, if it should be shorter than 10 s. */
  readonly heartbeatMs?: number;
  /** Version shown by `kubectl get nodes`: `v1.36.0`. */
  readonly version: string;
  /** The image service. If undefined, containers use only the host's files. */
  readonly images?: ImageService | undefined;
  /** With `machine`, containers run host programs even if images are available. */
  readonly imageMode?: 'images' | 'only-images' | 'machine';
  /** The disks of volumes. If undefined, volumes are plain directories. */
  readonly disks?: VolumeDisks | undefined;
  /** Overrides the machine's capacity: `{ cpu: '4', memory: '8Gi', pods: '110' … }`. */
  readonly capacity?: Readonly<Record<string, string>>;
}

export interface NodeAgent extends Runnable {
  /** For the API server: logs, exec, attach, port-forward. */
  readonly connection: NodeConnection;
  /** Resolves when the runtime knows the containers that were running before the start. */
  readonly adopted: Promise<void>;
}

/** Creates a kubelet. KubeletLifecycle describes how it starts and stops. */
export function createNodeAgent(options: NodeAgentOptions): NodeAgent {
  const { nodeName, client, clock, random, logger, informers, runtime, stateDir } = options;
  const component = { component: 'kubelet', host: nodeName };
  const recorder = createEventRecorder({ client, clock, random, logger, ...component });
  const workers = new PodWorkers(runtime);
  const ownPods = informers.informer(pods, { fieldSelector: `spec.nodeName=${nodeName}` });
  const statuses = new StatusManager({ client, clock, logger, cached: cachedIn(ownPods) });
  const shared = createSharedParts(options, { recorder, workers });
  const life = new KubeletLifecycle({
    ...options,
    capacity: options.capacity,
    pods: ownPods,
    services: informers.informer(services),
    workers,
    recorder,
    statuses,
    garbage: shared.garbage,
    guard: shared.guard,
    csi: shared.csi?.registry,
    logs: shared.logs,
    makeKeeper: shared.makeKeeper,
    workerOptions: (allocatable) =>
      workerOptions(options, { ...shared, workers, statuses, allocatable }),
  });
  const connection = createNodeConnection({
    runtime,
    clock,
    logger,
    claimsOf: (uid) => workers.claimsOf(uid),
    storage: () => measureNodeStorage(shared.storage, stateDir, ownPods.lister.list()),
    probes: () => shared.probes.counts(),
    known: life.known,
    findPod: (name) => {
      const pod = ownPods.lister.get(name);
      return pod && { pod, status: statuses.current(pod) };
    },
  });
  return { connection, adopted: life.adopted, start: () => life.start(), stop: () => life.stop() };
}

/** Returns the cached pod, unless it was recreated with another UID. */
function cachedIn({ lister }: Informer<Pod>): (pod: Pod) => Pod | undefined {
  return (pod) => {
    const cached = lister.get(namespacedName(pod));
    return cached !== undefined && uidOf(cached) === uidOf(pod) ? cached : undefined;
  };
}

type SharedParts = ReturnType<typeof createSharedParts>;

/** The components that the node and all its pods share. */
function createSharedParts(
  options: NodeAgentOptions,
  { recorder, workers }: { recorder: EventRecorder; workers: PodWorkers },
) {
  const { client, clock, logger, nodeName, runtime, stateDir, version, images: service } = options;
  const events = createPodEvents(recorder);
  const reader = createObjectReader(client, clock);
  const tokens = createTokenSource(reader, clock);
  const room: FreeSpaceReader = { memory: memorySpace, disk: () => diskSpace(stateDir) };
  const storage = { runtime, directories: podDirectories(stateDir), runner: commandRunner() };
  const garbage =
    service && new ImageGarbageCollector({ service, nodeName, events: recorder, clock, logger });
  const guard = new EvictionManager({
    ...options,
    ...storage,
    events: recorder,
    room,
    removeImages: garbage && (() => garbage.makeRoom()),
    pods: () => workers.occupying(),
  });
  let keeper: NodeStatusKeeper | undefined;
  const reportInUse = async () => keeper?.report();
  const cloud = new CloudDisks({ nodeName, directories: storage.directories, reader, reportInUse });
  const csi = runtime.abilities.mounts
    ? createCsi({ ...options, directory: stateDir, reader, tokens, events, reportInUse })
    : undefined;
  const makeKeeper = (capacity: Record<string, string>) => {
    const volumesInUse = async () => [
      ...((await csi?.volumes.inUse()) ?? []),
      ...(await cloud.inUse()),
    ];
    const own = {
      capacity,
      info: nodeInfo(version, runtime, options.imageVolumes),
      room,
      volumesInUse,
    };
    return (keeper = new NodeStatusKeeper({ ...options, ...own }));
  };
  const logs = runtime.abilities.mounts ? new NodeLogs({ ...options, ...storage }) : undefined;
  const userAgent = `kube-probe/${version.replace(/^v?(\d+\.\d+).*$/, '$1')}`;
  const onResult = (uid: string) => workers.poke(uid);
  const probes = createProbeManager({ ...options, userAgent, events, onResult });
  return {
    events,
    reader,
    tokens,
    storage,
    garbage,
    guard,
    csi,
    cloud,
    makeKeeper,
    userAgent,
    probes,
    logs,
  };
}

interface WorkerParts extends SharedParts {
  readonly workers: PodWorkers;
  readonly statuses: StatusManager;
  readonly allocatable: Record<string, string>;
}

function workerOptions(options: NodeAgentOptions, parts: WorkerParts): PodWorkerOptions {
  const { clock, clusterDns, address, informers } = options;
  const { events, reader, statuses, workers, allocatable } = parts;
  const { directories } = parts.storage;
  // The host's DNS settings are read again for each pod, because they change when the host joins
  // another network.
  const machineDns = options.hostDns ?? (() => hostDns());
  const images = createContainerImages({
    service: options.images,
    noImages: noImages(options),
    isStrict: options.imageMode === 'only-images',
    reader,
    events,
    clock,
  });
  const { lister } = informers.informer(services);
  return {
    ...options,
    hostIP: address,
    allocatable,
    userAgent: parts.userAgent,
    directories,
    events,
    images,
    dns: {
      clusterIp: clusterDns.ip,
      clusterDomain: clusterDns.domain,
      get host() {
        return machineDns();
      },
    },
    statuses,
    launcher: createContainerLauncher({
      ...options,
      images,
      reader,
      directories,
      logs: parts.logs,
      events,
      services: (namespace) => lister.list(namespace),
    }),
    volumes: podVolumes(options, parts, images),
    probes: parts.probes,
    admit: (pod) => admitPod(pod, workers.beside(pod), allocatable),
    admitResize: (pod) => admitResize(pod, workers.beside(pod), allocatable),
    async exists(pod) {
      if (parts.tokens.vouchesFor(uidOf(pod))) return true;
      const live = await reader.pod(namespacedName(pod));
      return live !== undefined && uidOf(live) === uidOf(pod);
    },
    mayStart: (pod) => !workers.hasPredecessor(pod),
    onGone: (pod) => workers.forget(pod),
  };
}

function podVolumes(
  options: NodeAgentOptions,
  { reader, tokens, csi, cloud, storage, events }: SharedParts,
  images: ContainerImages,
): VolumeManager {
  const { nodeName, clock, random, runtime, stateDir, disks } = options;
  return createVolumeManager({
    nodeName,
    podsDirectory: storage.directories.podsDirectory,
    reader,
    tokens,
    clock,
    random,
    mayChangeOwner: mayChangeOwner(),
    mayMount: runtime.abilities.mounts,
    disks,
    cloud,
    directory: runtime.abilities.mounts ? stateDir : undefined,
    mounts: options.mounts,
    sharedFolders: options.sharedFolders,
    folderOwners: options.folderOwners,
    events,
    csi: csi?.volumes,
    image: (pod, volume) => images.volume(pod, volume),
  });
}

/** See RootChoiceInput in plan/choose-root.ts. */
function noImages({ runtime, imageMode }: NodeAgentOptions): string | undefined {
  if (imageMode === 'machine') return 'asked';
  if (runtime.abilities.mounts) return undefined;
  return (
    'pods run as plain processes on this machine and have no root file system of their own ' +
    '(see `ordinal doctor`)'
  );
}
