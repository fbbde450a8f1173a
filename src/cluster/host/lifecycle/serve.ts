// Runs the server in this process: sets up the disk, the sockets and the container runtimes, and
// passes them to embedded.ts.
import { createSocket } from 'node:dgram';
import { mkdirSync, readFileSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { HOST_IMAGE } from '../../../core/api/core/pod/host-programs.ts';
import { pods } from '../../../core/api/resources.ts';
import { systemClock } from '../../../core/base/clock.ts';
import { errorMessage, systemErrorCode } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import { systemRandom } from '../../../core/base/random.ts';
import { VERSION } from '../../../core/base/version.ts';
import type { Client } from '../../../core/client/client.ts';
import type { CertificateFiles, Certificates } from '../../apiserver/identity/certificates.ts';
import { kubeconfigText } from '../../apiserver/identity/kubeconfig-file.ts';
import { selectControllers } from '../../embedded/controller-names.ts';
import { startEmbedded, type Embedded } from '../../embedded/embedded.ts';
import type { EmbeddedNode } from '../../embedded/machines.ts';
import type { createLinkTransport } from '../../multicluster/link/tunnel/tunnel-carrier.ts';
import { createForwarder, type Forwarder } from '../../net/dns/forwarder.ts';
import {
  createProcessNodePorts,
  NO_POLICY_ENFORCER,
} from '../../net/services/process-node-ports.ts';
import type { ImageService } from '../../node/image/image-service.ts';
import { createStoredImages } from '../../node/image/stored-images.ts';
import {
  DNS_SERVICE_ADDRESS,
  KUBERNETES_SERVICE_ADDRESS,
} from '../../node/runtime/cluster-network.ts';
import { connectTo } from '../../node/runtime/connect-to.ts';
import { ordinalArgv } from '../../node/runtime/own-program.ts';
import { dnsFile } from '../../node/runtime/process/pod-programs.ts';
import { hostsFolder } from '../../node/runtime/process/resolver-variables.ts';
import { endClusterNamespace } from '../../node/runtime/sandbox/cluster-namespace.ts';
import { enabledBundledOperators } from '../bundled-operators.ts';
import { dataDirectory, type DataDirectory } from '../directory/data-directory.ts';
import { keepOwnership, type OwnershipMonitor } from '../directory/keep-ownership.ts';
import { exitAfterLostOwnership } from '../directory/lost-ownership.ts';
import { replaceFile } from '../directory/replace-file.ts';
import {
  removeServerRecord,
  writeServerRecord,
  type MachinePorts,
  type ServerRecord,
} from '../directory/server-record.ts';
import { imageStoreOptions } from '../image/place-images.ts';
import { extraCaSource } from '../network/extra-cas.ts';
import { hostResolvers } from '../network/host-resolvers.ts';
import { createHostsMirror } from '../network/hosts-mirror.ts';
import { createMachineHttp, type MachineHttp } from '../network/http-settings.ts';
import { createPodNetworking, type PodNetworking } from '../network/pod-networking.ts';
import { lockIdentities, thisProcess } from '../process/known-process.ts';
import { announceRegistry, startRegistry, type LocalRegistry } from '../registry/local-registry.ts';
import { volumeStorage } from '../volume/volume-storage.ts';
import { stopPodsOfAbsentNodes } from './absent-nodes.ts';
import { markPodsForShutdown } from './announce-shutdown.ts';
import { createAuditFile, readAuditPolicyFile, type AuditFile } from './audit-file.ts';
import { createNodes, reserveAddresses } from './create-nodes.ts';
import { openSecurePort, readApiServerFile } from './secure-port.ts';
import type { HostNetworkAccess, RuntimeChoice, ServeOptions } from './serve-options.ts';
import { stopPods, type StopPodsOptions } from './stop-pods.ts';
import { watchStopRequests } from './stop-request.ts';

/** What is reported to the user, or to the launcher, when the server is ready. */
export interface ReadyMessage extends MachinePorts {
  readonly server: string;
  readonly kubeconfig: string;
  readonly pid: number;
  readonly dnsPort: number;
  readonly runtime: RuntimeChoice['name'];
  readonly nodes: number;
}

export interface RunningServer {
  readonly ready: ReadyMessage;
  /** Stops the pods gracefully, then the server. */
  stop(how: StopRequest): Promise<void>;
}

type StopRequest = Pick<StopPodsOptions, 'hurry' | 'onWaiting'>;

/** Where pods find the API server in the cluster namespace. */
const POD_API_PORT = 443;

/** Starts the server. Throws OrdinalError with nothing left running. */
export async function serve(
  options: ServeOptions,
  logger: Logger,
  outside?: HostNetworkAccess,
): Promise<RunningServer> {
  const directory = dataDirectory(options.dataDir);
  const inNamespace = options.runtime.name === 'sandbox';
  const keeper = keepOwnership(options.ownership, {
    clock: systemClock,
    onLost: (successor) => exitAfterLostOwnership(successor, { directory, inNamespace, logger }),
  });
  const releaseAddresses = await reserveAddresses(options, directory);
  const nodes = await createNodes(options, directory, logger);
  const policy = await readAuditPolicyFile(options.auditPolicy);
  const { auditLog: path } = options;
  const auditLog = path === undefined ? undefined : createAuditFile({ path, logger });
  const { registryFd } = options;
  const registry =
    registryFd === undefined
      ? undefined
      : outside && (await startRegistry({ fd: registryFd }, directory, outside));
  const apiServer = readApiServerFile(options.layout?.apiServerFile);
  const closedPort = options.registryAccess === 'none' ? registry?.port : undefined;
  const access = { ...options.access, closedPort };
  const network =
    outside && inNamespace
      ? createPodNetworking({ ...options, access }, outside, logger)
      : undefined;
  const controllers = selectControllers(options.controllers, { hasNodes: nodes.length > 0 });
  const http = createMachineHttp(options, outside);
  const embedded = await startEmbedded({
    clock: systemClock,
    random: systemRandom,
    logger,
    store: await createStore(options, { directory, logger, keeper }),
    certificateFiles: certificateFiles(directory.pki),
    hostNames: [hostname()],
    listen: options.listen,
    apiServer,
    podListen: inNamespace ? { host: KUBERNETES_SERVICE_ADDRESS, port: POD_API_PORT } : undefined,
    nodes,
    dialOutside: outside?.dial,
    moreAuthorities: extraCaSource(options.moreAuthorities),
    dns: { ...(await dnsSettings(options, { outside, directory, logger })), ...network?.dns },
    traffic: inNamespace || nodes.length === 0 ? network?.traffic : createProcessNodePorts(),
    policies: inNamespace || nodes.length === 0 ? network?.policies : NO_POLICY_ENFORCER,
    images: outside && nodeImages(options, { directory, outside, logger }),
    imageMode: ({ registry: 'images', strict: 'only-images', host: 'machine' } as const)[
      options.images
    ],
    ...volumeStorage(options, { directory: directory.volumes, controllers, logger }),
    controllers,
    createMoreDefaults: (admin) => publishRegistry(admin, registry, logger),
    http: http.settings,
    tunnels: tunnelsOf(options, network && outside && { outside, pods: network.pods }, logger),
    operators: enabledBundledOperators(controllers),
    layout: options.layout,
    nodeMonitor: options.nodeMonitor,
    kubelet: options.kubelet,
    guard: inNamespace ? { image: HOST_IMAGE, command: ordinalArgv() } : undefined,
    featureGates: new Map(Object.entries(options.featureGates)),
    emulatedVersion: options.emulatedVersion,
    auditLog: auditLog && { policy, write: (event) => auditLog.write(event) },
  });
  await embedded.prepare();
  if (apiServer) await openSecurePort(embedded, apiServer.address, outside);
  const parts = { embedded, nodes, network, http, registry, auditLog, keeper, releaseAddresses };
  return watchOver({ ...parts, directory, options, logger });
}

function publishRegistry(client: Client, registry: LocalRegistry | undefined, logger: Logger) {
  return announceRegistry(client, registry?.port).catch((error: unknown) => {
    logger.warn('cannot publish the address of the local registry in the cluster', {
      error: errorMessage(error),
    });
  });
}

function tunnelsOf(
  { name }: ServeOptions,
  inside: Parameters<typeof createLinkTransport>[0],
  logger: Logger,
) {
  const loadCarrier = async () =>
    (await import('../../multicluster/link/tunnel/tunnel-carrier.ts')).createLinkTransport(
      inside,
      logger,
    );
  return { name, loadCarrier };
}

interface WatchedServer {
  readonly embedded: Embedded;
  readonly nodes: readonly EmbeddedNode[];
  readonly network: PodNetworking | undefined;
  readonly http: MachineHttp;
  readonly registry: LocalRegistry | undefined;
  readonly auditLog: AuditFile | undefined;
  readonly keeper: OwnershipMonitor;
  readonly releaseAddresses: () => void;
  readonly directory: DataDirectory;
  readonly options: ServeOptions;
  readonly logger: Logger;
}

/** Writes the files that clients and pods need to find the server. */
function becomeReady({
  embedded,
  nodes,
  http,
  registry,
  directory,
  options,
}: WatchedServer): ReadyMessage {
  const { server, certificates } = embedded;
  const ready: ReadyMessage = {
    server,
    kubeconfig: options.kubeconfig,
    pid: process.pid,
    dnsPort: embedded.dnsPorts[0] ?? 0,
    runtime: options.runtime.name,
    nodes: nodes.length,
    ...http.ports(),
    registryPort: registry?.port,
  };
  writeKubeconfig(directory, {
    name: options.name,
    server,
    certificates,
    isLocal: nodes.length > 0,
  });
  if (options.runtime.name === 'process') {
    writeFileSync(dnsFile(directory.runtime), `127.0.0.1:${ready.dnsPort}\n`);
  }
  return ready;
}

/** Publishes the server record, and returns a handle for graceful shutdown. */
function watchOver(watched: WatchedServer): RunningServer {
  const { embedded, nodes, network, auditLog, keeper, directory, options, logger } = watched;
  const ready = becomeReady(watched);
  const record = { ...ready, process: thisProcess(), version: VERSION, options: options.called };
  const tell = recordWriter(directory, record, logger);
  tell(watched.http.ports());
  watched.http.follow(ready.dnsPort, () => tell(watched.http.ports()));
  const requests = options.isOfSudo
    ? watchStopRequests(embedded.client, (now) => {
        process.kill(process.pid, now ? 'SIGUSR2' : 'SIGTERM');
      })
    : undefined;
  requests?.catch((error: unknown) => {
    logger.error('the cluster cannot be stopped without sudo', { error: errorMessage(error) });
  });
  const nodesFor = (count: number) => createNodes({ ...options, nodes: count }, directory, logger);
  const settled = stopPodsOfAbsentNodes({
    directory,
    nodes,
    nodesFor,
    client: embedded.client,
    logger,
  });
  return {
    ready,
    async stop(how) {
      tell({ stopping: { pods: [] } });
      await settled;
      const { items } = await embedded.client.resource(pods).list();
      await markPodsForShutdown(items, { client: embedded.client, logger });
      await (await requests?.catch(() => undefined))?.stop();
      // The API server stays until the pods have ended, which may need it to release a lock.
      await embedded.stopControllers();
      const left = await nodesFor(nodes.length);
      await stopPods({ ...tellingWaits(how, tell), nodes: left, pods: items, logger });
      await embedded.stop();
      watched.registry?.stop();
      await auditLog?.flush();
      await network?.end();
      endClusterNamespace(directory.runtime);
      watched.releaseAddresses();
      removeServerRecord(directory);
      keeper.release();
    },
  };
}

/**
 * Wraps a stop request, so that the pods that the server waits for are also written to the server
 * record, where `down` reads them.
 */
function tellingWaits(how: StopRequest, tell: ReturnType<typeof recordWriter>): StopRequest {
  return {
    hurry: how.hurry,
    onWaiting(waiting) {
      tell({ stopping: { pods: waiting } });
      how.onWaiting?.(waiting);
    },
  };
}

function writeKubeconfig(
  directory: DataDirectory,
  {
    certificates,
    ...cluster
  }: { name: string; server: string; certificates: Certificates; isLocal: boolean },
): void {
  const text = kubeconfigText({
    ...cluster,
    ca: certificates.ca,
    certificate: certificates.adminCertificate,
    key: certificates.adminKey,
    token: certificates.adminToken,
  });
  writeFileAtomically(directory.kubeconfig, text, 0o600);
}

/**
 * Returns a function that updates the server record. Write errors, such as a full disk, are only
 * logged, because only `status` and `down` need the record.
 */
function recordWriter(directory: DataDirectory, record: ServerRecord, logger: Logger) {
  let known = record;
  return (more: Partial<ServerRecord>) => {
    known = { ...known, ...more };
    try {
      writeServerRecord(directory, known);
    } catch (error) {
      logger.error('cannot write the server record', { error: errorMessage(error) });
    }
  };
}

async function createStore(
  { durability, ownership: { isTakenOver } }: ServeOptions,
  tools: { directory: DataDirectory; logger: Logger; keeper: OwnershipMonitor },
) {
  const { directory, logger, keeper } = tools;
  if (durability === 'memory') {
    const { createMemoryStore } = await import('../../storage/memory-store.ts');
    return createMemoryStore({ logger });
  }
  const { createDiskStore } = await import('../../storage/disk-store.ts');
  const beforeWrite = () => keeper.assertOurs();
  return createDiskStore({
    directory: directory.store,
    logger,
    beforeWrite,
    isTakenOver,
    identities: lockIdentities,
  });
}

/**
 * Creates the nodes' image service. Returns undefined for the process runtime, because plain
 * processes have no root file system of their own.
 */
function nodeImages(
  { runtime, images }: ServeOptions,
  tools: { directory: DataDirectory; outside: HostNetworkAccess; logger: Logger },
): ImageService | undefined {
  if (runtime.name !== 'sandbox' || images === 'host') return undefined;
  const { directory, outside, logger } = tools;
  const machine = imageStoreOptions(directory, runtime.abilities);
  return createStoredImages({
    machine,
    channel: outside.images(),
    runtimeDirectory: directory.runtime,
    diskUse(path) {
      const { bsize, blocks, bavail } = statfsSync(path);
      return { capacityBytes: blocks * bsize, availableBytes: bavail * bsize };
    },
    clock: systemClock,
    logger,
  });
}

async function dnsSettings(
  options: ServeOptions,
  {
    outside,
    directory,
    logger,
  }: { outside: HostNetworkAccess | undefined; directory: DataDirectory; logger: Logger },
) {
  const inNamespace = options.runtime.name === 'sandbox';
  const podDns = inNamespace ? [{ address: DNS_SERVICE_ADDRESS, port: 53 }] : [];
  return {
    listeners: [options.dnsListen, ...podDns],
    ...(options.runtime.name === 'process' && {
      follower: createHostsMirror(hostsFolder(directory.runtime), logger),
    }),
    forwarder: await openForwarder(options, outside),
    podAddress: inNamespace ? DNS_SERVICE_ADDRESS : '127.0.0.1',
  };
}

async function openForwarder(
  options: ServeOptions,
  outside: HostNetworkAccess | undefined,
): Promise<Forwarder> {
  const { forwardFd, resolvers } = options;
  const socket = createSocket('udp4');
  await new Promise<void>((resolve, reject) => {
    socket.once('error', reject);
    if (forwardFd === undefined) socket.bind(0, resolve);
    else socket.bind({ fd: forwardFd }, resolve);
  });
  socket.on('error', () => {}); // an unreachable resolver shows as a time-out
  return createForwarder({
    socket,
    resolvers: hostResolvers(resolvers),
    connect: async ({ address, port }) =>
      (await outside?.dial(address, port)?.()) ?? (await connectTo(address, port)),
    clock: systemClock,
    random: systemRandom,
  });
}

function certificateFiles(folder: string): CertificateFiles {
  return {
    async read(name) {
      try {
        return readFileSync(join(folder, name), 'utf8');
      } catch (error) {
        if (systemErrorCode(error) === 'ENOENT') return undefined;
        throw error;
      }
    },
    async write(name, text, mode) {
      mkdirSync(folder, { recursive: true, mode: 0o700 });
      writeFileAtomically(join(folder, name), text, mode);
    },
  };
}

/** Synchronous, because writing a small file is faster than handing it to the thread pool. */
function writeFileAtomically(path: string, text: string, mode: number): void {
  const staging = `${path}.${process.pid}.new`;
  try {
    writeFileSync(staging, text, { mode });
    replaceFile(staging, path);
  } catch (error) {
    rmSync(staging, { force: true });
    throw error;
  }
}
