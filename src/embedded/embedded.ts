// The composition root: store → API server → controllers → nodes → DNS, joined in one process.
// Every part sees the world through the API server only; here is the one place that knows them all.
import { builtinResources } from '../api/resources.ts';
import { MASTERS_GROUP, type ApiHandler, type UserInfo } from '../apiserver/api-request.ts';
import { bootstrapPolicy } from '../apiserver/authorization/bootstrap-policy.ts';
import {
  registerBuiltinServices,
  registerCustomServices,
} from '../apiserver/api-services/register-services.ts';
import { loadEngines } from '../apiserver/custom-resources/load-engines.ts';
import { bootstrapDefaults } from '../apiserver/defaults/bootstrap-defaults.ts';
import { bootstrapObjects, type BootstrapOptions } from '../apiserver/bootstrap.ts';
import {
  ensureCertificates,
  type CertificateFiles,
  type Certificates,
} from '../apiserver/identity/certificates.ts';
import { createCertificateSigner } from '../apiserver/identity/certificate-signer.ts';
import type { HealthChecks } from '../apiserver/health.ts';
import { KubeletPorts } from '../apiserver/kubelet/kubelet-ports.ts';
import { keepPublished } from '../apiserver/keep-published.ts';
import type { NodeConnection } from '../base/node-connection.ts';
import { expireEvents } from '../apiserver/registry/expire-events.ts';
import { expirePages } from '../apiserver/registry/expire-pages.ts';
import { firstAddressOf } from '../apiserver/registry/ip-range.ts';
import type { ApiServer } from '../apiserver/server.ts';
import { createUpkeep } from '../apiserver/upkeep.ts';
import { versionInfo, type VersionInfo } from '../apiserver/version.ts';
import { MetricRegistry } from '../base/metric-registry.ts';
import { stopAll, type Runnable } from '../base/runnable.ts';
import type { Client } from '../client/client.ts';
import { createClient } from '../client/create-client.ts';
import { createInformerFactory } from '../client/informer-factory.ts';
import type { InformerFactory } from '../client/informer.ts';
import type { VolumeBackend } from '../controllers/persistentvolume/volume-backend.ts';
import type { SnapshotBackend } from '../controllers/volumesnapshot/snapshot-backend.ts';
import type { GuardProgram } from '../controllers/statefulset/plan/snapshot.ts';
import { createAvailabilityController } from '../controllers/apiserviceavailability/availability-controller.ts';
import {
  clusterIpRangeOf,
  createApi,
  createApiServer,
  type Api,
  type ApiOptions,
} from './create-api.ts';
import { createControllers } from './controllers.ts';
import { createDefaultObjects, definitionsFor, OUR_AGENT, updateDefinition } from './defaults.ts';
import { createWaysIn, type HttpSettings } from './http-routing.ts';
import { measureOnNodes, runThroughNodes } from './hooks.ts';
import { layOutNodes } from './lay-out-nodes.ts';
import { createLinks, type LinkSettings } from './links.ts';
import { createDns, createPolicies, createTraffic } from './network.ts';
import { attachToMachines, breakMachines, createMachines, type Machine } from './machines.ts';
import { labelControlPlane, settleNodes } from './nodes.ts';
import { createOperators, type EmbeddedOperator } from './operators.ts';
import { settleVolumes } from '../apiserver/registry/settle-volumes.ts';
import { createInProcessTransport } from './in-process-transport.ts';
import type { Store } from '../storage/store.ts';

export interface EmbeddedOptions extends ApiOptions, Pick<LinkSettings, 'tunnels'> {
  readonly certificateFiles: CertificateFiles;
  /** Names of the machine that the server's certificate carries besides the standard ones. */
  readonly hostNames: readonly string[];
  /** Directory of the `local` storage class. */
  readonly volumesDirectory: string;
  /** Makes a directory of a volume's disk; absent: disks are mounted here, or stay as they are. */
  readonly unpackVolume?: ((path: string) => Promise<boolean>) | undefined;
  /** Makes, grows and removes the data of volumes. */
  readonly volumeBackend: VolumeBackend;
  /** Takes and removes snapshots of volumes; absent: there are none. */
  readonly snapshotBackend?: SnapshotBackend | undefined;
  readonly operators?: readonly EmbeddedOperator[];
  /** Runs beside fenced members; absent: there can be none. */
  readonly guard?: GuardProgram | undefined;
  /** For Ingresses and Gateways; absent: nobody serves them. */
  readonly http?: HttpSettings | undefined;
}

export interface Embedded {
  /** `https://127.0.0.1:6443`. */
  readonly server: string;
  readonly certificates: Certificates;
  /** Port of each DNS listener. */
  readonly dnsPorts: readonly number[];
  /** As administrator, in process. */
  readonly client: Client;
  /** Does what the first connection waits for otherwise. */
  prepare(): void;
  /** Serves a connection to the address in `apiServer`, with the certificate given there. */
  readonly accept: ApiServer['accept'];
  /** Lets go of everything; pods go on running. */
  stop(): Promise<void>;
}

/**
 * Starts the whole control plane; resolves when it serves and its nodes are registered. Throws
 * OrdinalError.
 */
export async function startEmbedded(options: EmbeddedOptions): Promise<Embedded> {
  const { clock, store, logger } = options;
  const started: Runnable[] = [];
  const start = async <T extends Runnable>(part: T): Promise<T> => {
    started.unshift(part);
    await part.start();
    return part;
  };
  const state: StartState = { isSynced: false, isReady: false, isStopping: false };
  const stop = async () => {
    state.isStopping = true;
    await stopAll(started.splice(0));
  };
  try {
    const files = { files: options.certificateFiles, clock, names: options.hostNames };
    const [certificates] = await Promise.all([ensureCertificates(files), start(store)]);
    const isNew = store.revision === 0;

    const connections = new Map<string, NodeConnection>();
    const machines = new Map<string, Machine>();
    const pages = expirePages(store);
    const api = createApi({ ...options, pages }, certificates, connections);
    await Promise.all([
      bootstrapObjects(publishedBy(options, api, certificates)),
      bootstrapPolicy(options),
      bootstrapServices(options),
      bootstrapDefaults(options, clusterIpRangeOf(options)),
    ]);
    if (isNew) await store.compact(store.revision);
    await start(keepPublished({ ...options, ...publishedBy(options, api, certificates) }));
    const healthChecks = checksOf(state, store);
    const metrics = new MetricRegistry();
    const edge = { api, certificates, healthChecks, metrics };
    const server = await start(createApiServer(options, edge));
    if (options.podListen) await listenToPods(server, options.podListen);
    await start(createUpkeep([expireEvents(options), pages], options));

    const version = versionInfo(options.emulatedVersion);
    const admin = clientFor(api.handler, { name: 'kubernetes-admin', agent: OUR_AGENT, version });
    if (!isNew) await settleOldData(options, admin);
    const components = { api, certificates, connections, machines, metrics, server };
    const { informers, controllers } = createComponents(options, components);
    const context = { ...options, client: admin, informers };
    controllers.push(...createOperators(options, context, { url: urlOf(server), certificates }));
    const policies = await createPolicies(options, context);
    const isConnected = (node: string) => connections.has(node);
    const ports = await start(new KubeletPorts({ ...options, ...api, certificates, isConnected }));
    await createMachines(options, { ...api, admin, connections, machines, policies, ports });
    const dns = await createDns(options, informers);
    const traffic = await createTraffic(options, context);
    const waysIn = createWaysIn(options, context, certificates);
    await start(informers);
    state.isSynced = true;
    for (const part of [dns, traffic, policies, waysIn]) if (part) await start(part);
    await Promise.all([...controllers, ...machines.values()].map((part) => start(part)));
    await markNodes(options, admin);
    state.isReady = true;
    const [dnsPorts, { prepare, accept }] = [dns?.ports ?? [], server];
    return { server: urlOf(server), certificates, dnsPorts, client: admin, prepare, accept, stop };
  } catch (error) {
    await stop().catch((cause: unknown) =>
      logger.error('the cluster did not stop cleanly', { cause: String(cause) }),
    );
    throw error;
  }
}

function urlOf(server: ApiServer): string {
  const { address, port } = server.address();
  const host = address === '::' || address === '0.0.0.0' ? '127.0.0.1' : address;
  return `https://${host.includes(':') ? `[${host}]` : host}:${port}`;
}

async function markNodes({ nodes: all, layout, clock }: EmbeddedOptions, client: Client) {
  const names = all.map(({ name }) => name);
  if (layout) await layOutNodes({ client, clock }, names, layout);
  if (names[0]) await labelControlPlane(client, names[0]);
}

/** Also at the address that kubeconfigs have: programs in the cluster's network bring theirs. */
async function listenToPods(
  server: ApiServer,
  podListen: NonNullable<EmbeddedOptions['podListen']>,
): Promise<void> {
  await server.listen(podListen);
  const { port } = server.address();
  // A pod in that network may have taken it while no server was there.
  await server.listen({ host: '127.0.0.1', port }).catch(() => {});
}

interface StartState {
  isSynced: boolean;
  isReady: boolean;
  isStopping: boolean;
}

function checksOf(state: StartState, store: Store): HealthChecks {
  return {
    // The store, by the name that is known for it. One that has stopped throws.
    etcd() {
      store.watch('', store.revision, { events: () => {}, end: () => {} }).stop();
    },
    'informer-sync'() {
      if (!state.isSynced) throw new Error('informers are still starting');
    },
    components() {
      if (!state.isReady) throw new Error('controllers, nodes and DNS are still starting');
    },
    shutdown() {
      if (state.isStopping) throw new Error('process is shutting down');
    },
  };
}

async function bootstrapServices(options: EmbeddedOptions): Promise<void> {
  await Promise.all([
    registerBuiltinServices(options, builtinResources),
    createDefaultObjects(options).then(() => registerCustomServices(options)),
  ]);
}

/** What another server has left: definitions of its version, nodes and places that are gone. */
async function settleOldData(options: EmbeddedOptions, client: Client): Promise<void> {
  await settleVolumes(options);
  const definitions = definitionsFor(options);
  await Promise.all(definitions.map((definition) => updateDefinition(client, definition)));
  const started = new Set(options.nodes.map(({ name }) => name));
  await settleNodes({ client, clock: options.clock, started });
}

function publishedBy(
  options: EmbeddedOptions,
  { handler }: Api,
  { ca, frontProxyCa }: Certificates,
): BootstrapOptions {
  const { podListen, apiServer } = options;
  return {
    handler,
    apiServerIp: firstAddressOf(clusterIpRangeOf(options)),
    targetPort: podListen?.port ?? apiServer?.address.port ?? 443,
    endpoint: podListen,
    authorities: { clientCa: ca + (apiServer?.clientCa ?? ''), frontProxyCa },
  };
}

interface ClientParts {
  readonly agent: string;
  /** For clients that users get. */
  readonly version?: VersionInfo;
}

function clientFor(
  handler: ApiHandler,
  { name, ...parts }: ClientParts & { name: string },
): Client {
  const user: UserInfo = { name, uid: '', groups: [MASTERS_GROUP, 'system:authenticated'] };
  return clientAs(handler, { user, ...parts });
}

function clientAs(
  handler: ApiHandler,
  { agent, ...parts }: ClientParts & { user: UserInfo },
): Client {
  return createClient(createInProcessTransport({ handler, userAgent: agent, ...parts }));
}

/** The controllers, and the informers that all parts share. */
function createComponents(
  options: EmbeddedOptions,
  {
    api: { handler, issuer, customResources, aggregation },
    certificates,
    connections,
    machines,
    metrics,
    server,
  }: {
    server: ApiServer;
    api: Api;
    certificates: Certificates;
    connections: ReadonlyMap<string, NodeConnection>;
    machines: ReadonlyMap<string, Machine>;
    metrics: MetricRegistry;
  },
): { informers: InformerFactory; controllers: Runnable[] } {
  const { clock, random, logger } = options;
  const name = 'system:kube-controller-manager';
  const client = clientFor(handler, { name, agent: 'kube-controller-manager' });
  const informers = createInformerFactory({ client, clock, random, logger });
  const context = { client, informers, clock, random, logger, metrics };
  const availability = createAvailabilityController(context, {
    checkDiscovery: (name) => aggregation.discovery.check(name),
  });
  const ownApi = options.podListen ?? { host: '127.0.0.1', port: server.address().port };
  const { links, parts } = createLinks(options, context, ownApi);
  const controllers = createControllers(options.controllers, context, {
    ...options,
    links,
    snapshotBackend: options.snapshotBackend,
    runInPod: runThroughNodes(connections),
    measureVolumes: measureOnNodes(connections),
    breakageBackend: breakMachines(machines, options.volumeDisks),
    attachDisk: attachToMachines(machines),
    rootCa: certificates.ca,
    signCertificate: createCertificateSigner(
      { certificate: certificates.ca, key: certificates.caKey },
      clock,
    ),
    issueToken: (wanted) => issuer.issueLasting(wanted),
    remoteTypes: aggregation.discovery,
    servedTypes: {
      resources: () => [...builtinResources, ...customResources.resources()],
      async schemaOf(resource) {
        const { kindSchema } = await import('../apiserver/openapi/kind-schemas.ts');
        return kindSchema(resource);
      },
      loadExpressions: loadEngines,
    },
  });
  return { informers, controllers: [aggregation, availability, ...parts, ...controllers] };
}
