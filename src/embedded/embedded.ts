// The composition root: store → API server → controllers → nodes → DNS, joined in one process.
// Every part sees the world through the API server only; here is the one place that knows them all.
import type { RuleContext } from '../api/kind-rules.ts';
import { builtinResources, nodes, pods } from '../api/resources.ts';
import { metricsResources } from '../api/metrics/metrics-resources.ts';
import { notFound, statusError } from '../api/meta/status-error.ts';
import { createAggregation, type Aggregation } from '../apiserver/aggregation/aggregation.ts';
import { createApiHandler, DEFAULT_CLUSTER_IP_RANGE } from '../apiserver/api-handler.ts';
import type { ComponentName } from '../apiserver/handlers/handler-context.ts';
import { MASTERS_GROUP, type ApiHandler, type UserInfo } from '../apiserver/api-request.ts';
import {
  createAuthenticator,
  createTokenReviewer,
  type Authenticator,
} from '../apiserver/identity/authentication.ts';
import type { AuditLog } from '../apiserver/audit/audit.ts';
import { createAuthorizer, type Authorizer } from '../apiserver/authorization/authorizer.ts';
import { bootstrapPolicy } from '../apiserver/authorization/bootstrap-policy.ts';
import {
  createCustomResources,
  type CustomResources,
} from '../apiserver/custom-resources/custom-registry.ts';
import {
  registerBuiltinServices,
  registerCustomServices,
} from '../apiserver/api-services/register-services.ts';
import { loadEngines } from '../apiserver/custom-resources/load-engines.ts';
import { bootstrapDefaults } from '../apiserver/defaults/bootstrap-defaults.ts';
import { bootstrapObjects, type BootstrapOptions } from '../apiserver/bootstrap.ts';
import {
  ensureCertificates,
  FRONT_PROXY,
  type CertificateFiles,
  type Certificates,
} from '../apiserver/identity/certificates.ts';
import { createCertificateSigner } from '../apiserver/identity/certificate-signer.ts';
import type { HealthChecks } from '../apiserver/health.ts';
import { KubeletPorts } from '../apiserver/kubelet/kubelet-ports.ts';
import { keepPublished } from '../apiserver/keep-published.ts';
import type { NodeConnection } from '../base/node-connection.ts';
import type { OutsideDialer } from '../apiserver/dialers.ts';
import { expireEvents } from '../apiserver/registry/expire-events.ts';
import { expirePages, type PageExpiry } from '../apiserver/registry/expire-pages.ts';
import { getObject } from '../apiserver/registry/object-store.ts';
import { createServer, type ApiServer, type ListenAddress } from '../apiserver/server.ts';
import { createServiceAccountReviewer } from '../apiserver/identity/service-account-review.ts';
import {
  createServiceAccountTokenIssuer,
  type ServiceAccountTokenIssuer,
} from '../apiserver/identity/service-account-tokens.ts';
import type { MoreAuthorities } from '../apiserver/identity/trust.ts';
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
import type { NodeMonitorPeriods } from '../controllers/nodelifecycle/nodelifecycle-controller.ts';
import { createAvailabilityController } from '../controllers/apiserviceavailability/availability-controller.ts';
import { createControllers } from './controllers.ts';
import { createDefaultObjects, definitionsFor, OUR_AGENT, updateDefinition } from './defaults.ts';
import { createWaysIn, type HttpSettings } from './http-routing.ts';
import { measureOnNodes, runThroughNodes } from './hooks.ts';
import { layOutNodes } from './lay-out-nodes.ts';
import { createLinks, type LinkSettings } from './links.ts';
import { createDns, createPolicies, createTraffic } from './network.ts';
import { breakMachines, createMachines, type Machine, type MachineSettings } from './machines.ts';
import { labelControlPlane, settleNodes } from './nodes.ts';
import { createOperators, type EmbeddedOperator } from './operators.ts';
import { settleVolumes } from '../apiserver/registry/settle-volumes.ts';
import { createInProcessTransport } from './in-process-transport.ts';
import { KUBERNETES_SERVICE_ADDRESS } from '../node/runtime/cluster-network.ts';
import type { Store } from '../storage/store.ts';

const TOKEN_ISSUER = 'https://kubernetes.default.svc';

export interface EmbeddedOptions extends MachineSettings, Pick<LinkSettings, 'tunnels'> {
  /** Not started. */
  readonly store: Store;
  readonly certificateFiles: CertificateFiles;
  /** Names of the machine that the server's certificate carries besides the standard ones. */
  readonly hostNames: readonly string[];
  readonly listen: ListenAddress;
  /** Connects to webhooks that are not in the cluster; default: directly. */
  readonly dialOutside?: OutsideDialer | undefined;
  /** Trusted besides those of Node.js, by clients of webhooks and other API servers. */
  readonly moreAuthorities?: MoreAuthorities | undefined;
  /** Directory of the `local` storage class. */
  readonly volumesDirectory: string;
  /** Makes a directory of a volume's disk; absent: disks are mounted here, or stay as they are. */
  readonly unpackVolume?: ((path: string) => Promise<boolean>) | undefined;
  /** Makes, grows and removes the data of volumes. */
  readonly volumeBackend: VolumeBackend;
  /** Takes and removes snapshots of volumes; absent: there are none. */
  readonly snapshotBackend?: SnapshotBackend | undefined;
  /** Names of the controllers to run (selectControllers). */
  readonly controllers: ReadonlySet<string>;
  readonly operators?: readonly EmbeddedOperator[];
  /** When silent nodes are given up. */
  readonly nodeMonitor: NodeMonitorPeriods;
  readonly featureGates: RuleContext['featureGates'];
  /** Runs beside fenced members; absent: there can be none. */
  readonly guard?: GuardProgram | undefined;
  /** For Ingresses and Gateways; absent: nobody serves them. */
  readonly http?: HttpSettings | undefined;
  /** Told of every request from outside; absent: nobody is. */
  readonly auditLog?: Omit<AuditLog, 'random'> | undefined;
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
      bootstrapDefaults(options, DEFAULT_CLUSTER_IP_RANGE),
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
    const [dnsPorts, prepare] = [dns?.ports ?? [], () => server.prepare()];
    return { server: urlOf(server), certificates, dnsPorts, client: admin, prepare, stop };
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

/** Served until somebody installs metrics-server, and so without an API service in its way. */
const standInsOf = ({ nodes }: EmbeddedOptions) => (nodes.length > 0 ? metricsResources : []);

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
  { podListen }: EmbeddedOptions,
  { handler }: Api,
  { ca, frontProxyCa }: Certificates,
): BootstrapOptions {
  return {
    handler,
    apiServerIp: KUBERNETES_SERVICE_ADDRESS,
    targetPort: podListen?.port ?? 443,
    endpoint: podListen,
    authorities: { clientCa: ca, frontProxyCa },
  };
}

/** The reference has the scheduler in a process of its own. */
function componentsOf(controllers: EmbeddedOptions['controllers']): ReadonlySet<ComponentName> {
  const others = [...controllers].filter((name) => name !== 'scheduler');
  return new Set<ComponentName>([
    ...(others.length > 0 ? (['controller-manager'] as const) : []),
    ...(controllers.has('scheduler') ? (['scheduler'] as const) : []),
  ]);
}

interface Api {
  readonly handler: ApiHandler;
  readonly authorizer: Authorizer;
  readonly issuer: ServiceAccountTokenIssuer;
  readonly authenticator: Authenticator;
  readonly customResources: CustomResources;
  readonly aggregation: Aggregation;
}

function createApi(
  options: EmbeddedOptions & { readonly pages: PageExpiry },
  certificates: Certificates,
  connections: ReadonlyMap<string, NodeConnection>,
): Api {
  const { store, clock, random, logger, featureGates, emulatedVersion } = options;
  const key = certificates.serviceAccountKey;
  const issuer = createServiceAccountTokenIssuer({ key, issuer: TOKEN_ISSUER, clock, random });
  const authorizer = createAuthorizer(store);
  const admin: UserInfo = { name: 'kubernetes-admin', uid: '', groups: [MASTERS_GROUP] };
  const reviewToken = createTokenReviewer({
    tokens: new Map([[certificates.adminToken, admin]]),
    audiences: issuer.audiences,
    reviewToken: createServiceAccountReviewer({ issuer, store, clock }),
  });
  const customResources = createCustomResources(store);
  const network = {
    dialOutside: options.dialOutside,
    moreAuthorities: options.moreAuthorities,
    dialNode(name: string) {
      const connection = connections.get(name);
      if (connection) return connection;
      // In the reference's words, which speak of pods here, too.
      if (!getObject(store, { resource: nodes, namespace: '', name })) throw notFound(pods, name);
      throw statusError('ServiceUnavailable', `the agent of node "${name}" is not connected`);
    },
  };
  const { frontProxyCertificate, frontProxyKey } = certificates;
  const identity = { certificate: frontProxyCertificate, key: frontProxyKey };
  const aggregation = createAggregation({
    ...network,
    store,
    clock,
    identity,
    standIns: standInsOf(options),
  });
  const handler = createApiHandler({
    store,
    customResources,
    clock,
    random,
    logger,
    featureGates,
    emulatedVersion,
    tokenIssuer: issuer,
    authorizer,
    reviewToken,
    nodesHaveMetrics: options.nodes.length > 0,
    components: componentsOf(options.controllers),
    policies: options.policies,
    admission: options.layout?.admission,
    aggregation,
    pages: options.pages,
    ...network,
  });
  const frontProxy = { ca: certificates.frontProxyCa, names: [FRONT_PROXY] };
  const authenticator = createAuthenticator({ reviewToken, clock, frontProxy });
  return { handler, authorizer, issuer, authenticator, customResources, aggregation };
}

function createApiServer(
  options: EmbeddedOptions,
  parts: {
    api: Api;
    certificates: Certificates;
    healthChecks: HealthChecks;
    metrics: MetricRegistry;
  },
) {
  const { api, certificates, healthChecks, metrics } = parts;
  const { clock, random, logger, auditLog } = options;
  return createServer({
    handler: api.handler,
    authenticator: api.authenticator,
    authorizer: api.authorizer,
    tokenKeys: api.issuer,
    aggregation: api.aggregation,
    audit: auditLog && { ...auditLog, random },
    version: versionInfo(options.emulatedVersion),
    customResources: () => api.customResources.resources(),
    resources: [...builtinResources, ...standInsOf(options)],
    healthChecks,
    componentMetrics: metrics,
    tls: {
      key: certificates.serverKey,
      cert: certificates.serverCertificate,
      ca: [certificates.ca, certificates.frontProxyCa],
    },
    listen: options.listen,
    logger,
    clock,
  });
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
