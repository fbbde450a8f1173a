// The composition root: joins the store, the API server and DNS in one process.
// finish-cluster-startup.ts adds the controllers and the nodes. Every part sees the others only
// through the API server.
import { MetricRegistry } from '../../core/base/metric-registry.ts';
import type { NodeConnection } from '../../core/base/node-connection.ts';
import { stopAll, type Runnable } from '../../core/base/runnable.ts';
import type { Client } from '../../core/client/client.ts';
import type { ControllerContext } from '../../core/client/controller-context.ts';
import { createClient } from '../../core/client/create-client.ts';
import { createInformerFactory } from '../../core/client/informer-factory.ts';
import {
  MASTERS_GROUP,
  type ApiHandler,
  type UserInfo,
  SERVER_STARTUP_USER,
} from '../apiserver/api-request.ts';
import type { HealthChecks } from '../apiserver/health.ts';
import { ensureCertificates, type Certificates } from '../apiserver/identity/certificates.ts';
import { expireContinueTokens } from '../apiserver/registry/expire-continue-tokens.ts';
import { expireEvents } from '../apiserver/registry/expire-events.ts';
import type { ApiServer } from '../apiserver/server.ts';
import { createPeriodicTasks } from '../apiserver/upkeep.ts';
import { versionInfo, type VersionInfo } from '../apiserver/version.ts';
import type { Store } from '../storage/store.ts';
import { createApi, createApiServer, type Api } from './create-api.ts';
import type { EmbeddedOptions } from './embedded-options.ts';
import { finishClusterStartup, type ClusterCore } from './finish-cluster-startup.ts';
import { createInProcessTransport, ADMIN_USER_AGENT } from './in-process-transport.ts';
import { createDns } from './network.ts';

export interface Embedded {
  /** The API server's URL, such as `https://127.0.0.1:6443`. */
  readonly server: string;
  readonly certificates: Certificates;
  /** Port of each DNS listener. */
  readonly dnsPorts: readonly number[];
  /** An in-process client with administrator permissions. */
  readonly client: Client;
  /** Loads the HTTP and TLS code now, instead of on the first connection. */
  readonly prepare: () => Promise<void>;
  /** Serves a connection to the address in `apiServer`, with the certificate given there. */
  readonly accept: ApiServer['accept'];
  /**
   * Stops the controllers and the kubelets, so that nothing restarts a container. Pods can still
   * reach the API server, DNS and Services.
   */
  stopControllers(): Promise<void>;
  /** Stops all components. Pods keep running. */
  stop(): Promise<void>;
}

/**
 * Starts the whole control plane. No client is served before the default objects exist. Throws
 * OrdinalError.
 */
export async function startEmbedded(options: EmbeddedOptions): Promise<Embedded> {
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
    const defaults = promised<void>();
    const beforeServing = () => defaults.promise;
    const { core, server, dns } = await startCore(options, { state, start, beforeServing });
    const controllers = new Set(await finishClusterStartup(options, core, defaults.resolve));
    const stopControllers = () =>
      stopAll(started.splice(0, started.findLastIndex((part) => controllers.has(part)) + 1));
    state.isReady = true;
    return {
      server: core.server.url,
      certificates: core.certificates,
      dnsPorts: dns?.ports ?? [],
      client: core.admin,
      prepare: server.prepare,
      accept: server.accept,
      stopControllers,
      stop,
    };
  } catch (error) {
    await stop().catch((cause: unknown) =>
      options.logger.error('the cluster did not stop cleanly', { cause: String(cause) }),
    );
    throw error;
  }
}

interface Starting {
  readonly state: StartState;
  readonly start: <T extends Runnable>(part: T) => Promise<T>;
  readonly beforeServing: () => Promise<void>;
}

/** Starts what depends on the machine: the store, the keys and the listeners. */
async function startCore(options: EmbeddedOptions, { state, start, beforeServing }: Starting) {
  const { clock, store } = options;
  const files = { files: options.certificateFiles, clock, names: options.hostNames };
  const [certificates] = await Promise.all([ensureCertificates(files), start(store)]);
  const isNew = store.revision === 0;

  const connections = new Map<string, NodeConnection>();
  const pages = expireContinueTokens(store);
  const api = createApi({ ...options, pages }, certificates, connections);
  const healthChecks = checksOf(state, store);
  const metrics = new MetricRegistry();
  const edge = { api, certificates, healthChecks, metrics, beforeServing };
  const server = await start(createApiServer(options, edge));
  if (options.podListen) await listenToPods(server, options.podListen);
  await start(createPeriodicTasks([expireEvents(options), pages], options));

  const version = versionInfo(options.emulatedVersion);
  const admin = clientFor(api.handler, {
    name: 'kubernetes-admin',
    agent: ADMIN_USER_AGENT,
    version,
  });
  const context = controllerContext(options, api, metrics);
  const { informers } = context;
  const synced = promised<void>();
  const dns = await createDns(options, { informers, filled: synced.promise });
  if (dns) await start(dns);

  const core: ClusterCore = {
    isNew,
    api,
    certificates,
    admin,
    starter: clientAs(api.handler, { user: SERVER_STARTUP_USER, agent: ADMIN_USER_AGENT }),
    context,
    connections,
    start,
    server: { url: urlOf(server), port: server.address().port },
    onSynced() {
      state.isSynced = true;
      synced.resolve();
    },
  };
  return { core, server, dns };
}

/** `Promise.withResolvers()` needs Node.js 22. */
function promised<T>() {
  let resolve: (value: T) => void = () => {};
  return { promise: new Promise<T>((settle) => (resolve = settle)), resolve };
}

function urlOf(server: ApiServer): string {
  const { address, port } = server.address();
  const host = address === '::' || address === '0.0.0.0' ? '127.0.0.1' : address;
  return `https://${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/**
 * Also listens on the kubeconfig's address, because programs that run in the cluster's network use
 * the host's kubeconfig.
 */
async function listenToPods(
  server: ApiServer,
  podListen: NonNullable<EmbeddedOptions['podListen']>,
): Promise<void> {
  await server.listen(podListen);
  const { port } = server.address();
  // A failure is ignored, because a pod in the cluster's network may have taken the port while the
  // server was down.
  await server.listen({ host: '127.0.0.1', port }).catch(() => {});
}

interface StartState {
  isSynced: boolean;
  isReady: boolean;
  isStopping: boolean;
}

function checksOf(state: StartState, store: Store): HealthChecks {
  return {
    // The store's health check, which is named `etcd` as upstream. It throws if the store has
    // stopped.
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

interface ClientParts {
  readonly agent: string;
  /** The response to `/version`, for clients that are handed to users. */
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

function controllerContext(
  { clock, random, logger }: EmbeddedOptions,
  { handler }: Api,
  metrics: MetricRegistry,
): ControllerContext {
  const name = 'system:kube-controller-manager';
  const client = clientFor(handler, { name, agent: 'kube-controller-manager' });
  const informers = createInformerFactory({ client, clock, random, logger });
  return { client, informers, clock, random, logger, metrics };
}
