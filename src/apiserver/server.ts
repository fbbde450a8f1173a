// The API server's listeners, any number of them, and what answers there.
import {
  createServer as createTcpServer,
  type AddressInfo,
  type Server as TcpServer,
  type Socket,
} from 'node:net';
import { OrdinalError, systemErrorCode } from '../base/errors.ts';
import type { Runnable } from '../base/runnable.ts';
import { builtinTypes } from '../api/meta/type-model.ts';
import type { ResourceDefinition } from '../api/resource-definition.ts';
import { builtinResources } from '../api/resources.ts';
import { remoteDocuments } from './aggregation/remote-openapi.ts';
import { createLiveDiscovery } from './discovery/discovery.ts';
import { createDispatcher, type Dispatcher, type DispatcherOptions } from './dispatcher.ts';
import { createHttpsEdge, type Tls } from './https-edge.ts';
import { createMetrics } from './metrics.ts';
import { createLiveOpenApi } from './openapi/openapi.ts';

/** An address to bind, or the descriptor of a socket that somebody else has bound. */
type OwnAddress = { readonly host: string; readonly port: number } | { readonly fd: number };

/** `external`: the caller listens there, and passes each connection to `accept`. */
export type ListenAddress = OwnAddress | { readonly external: AddressInfo };

export type ServerOptions = Pick<
  DispatcherOptions,
  | 'handler'
  | 'authenticator'
  | 'authorizer'
  | 'version'
  | 'healthChecks'
  | 'logger'
  | 'clock'
  | 'audit'
  | 'tokenKeys'
  | 'aggregation'
> & {
  readonly tls: Tls;
  /** For the connections that are passed to `accept`; default: `tls`. */
  readonly externalTls?: Tls | undefined;
  readonly listen: ListenAddress;
  /** Default: all built-in ones. */
  readonly resources?: readonly ResourceDefinition[];
  /** Resources of definitions; the same list while nothing changes. Default: none. */
  readonly customResources?: () => readonly ResourceDefinition[];
  /** Figures of other components, shown with the server's own at /metrics. */
  readonly componentMetrics?: { render(): string };
};

export interface ApiServer extends Runnable {
  /** Where the first listener listens. Throws before start. */
  address(): AddressInfo;
  /** Opens one more listener. Throws OrdinalError when the address is not to be had. */
  listen(address: OwnAddress): Promise<AddressInfo>;
  /** Does what the first connection waits for otherwise. */
  readonly prepare: () => void;
  /** Serves a connection that the caller has accepted. */
  readonly accept: (socket: Socket) => void;
}

function listenError(address: OwnAddress, cause: Error): OrdinalError {
  const where = 'fd' in address ? `descriptor ${address.fd}` : `${address.host}:${address.port}`;
  const busy = systemErrorCode(cause) === 'EADDRINUSE';
  return new OrdinalError('ORD_LISTEN', `cannot listen on ${where}: ${cause.message}`, {
    action: busy
      ? 'Stop the program that listens there, or choose another --port.'
      : 'Choose another --port.',
    cause,
  });
}

function openListener(address: OwnAddress, onSocket: (socket: Socket) => void) {
  const listener = createTcpServer({ noDelay: true }, onSocket);
  return new Promise<TcpServer>((resolve, reject) => {
    listener.once('error', (error) => reject(listenError(address, error)));
    listener.listen(address, () => resolve(listener));
  });
}

type Listed = () => readonly ResourceDefinition[];

const NONE: readonly ResourceDefinition[] = [];

/** Fixed resources and those that come and go; the same list while none does. */
function joined(fixed: readonly ResourceDefinition[], others: Listed = () => NONE): Listed {
  let shown: readonly ResourceDefinition[] | undefined;
  let all: readonly ResourceDefinition[] = fixed;
  return () => {
    const now = others();
    if (now !== shown && (now.length > 0 || shown)) all = [...fixed, ...now];
    shown = now;
    return all;
  };
}

function dispatcherOf(options: ServerOptions): Dispatcher {
  const { clock, aggregation } = options;
  const resources = options.resources ?? builtinResources;
  return createDispatcher({
    ...options,
    resources,
    discovery: createLiveDiscovery(
      joined(resources, options.customResources),
      aggregation && (() => aggregation.discovery.versions()),
    ),
    // Only stored types have a schema.
    openApi: createLiveOpenApi(
      joined(
        resources.filter(({ model }) => builtinTypes.type(model)),
        options.customResources,
      ),
      options.version.gitVersion,
      aggregation && (() => remoteDocuments({ ...aggregation, clock })),
    ),
    metrics: createMetrics(options.componentMetrics),
  });
}

/** Makes a server; nothing listens before `start`. */
export function createServer(options: ServerOptions): ApiServer {
  const listeners: TcpServer[] = [];
  let shared: Dispatcher | undefined;
  const dispatcher = () => (shared ??= dispatcherOf(options));
  const edge = createHttpsEdge({ ...options, dispatcher });
  const external = createHttpsEdge({
    ...options,
    dispatcher,
    tls: options.externalTls ?? options.tls,
  });

  const listen = async (address: OwnAddress) => {
    const listener = await openListener(address, (socket) => edge.accept(socket));
    listeners.push(listener);
    return listener.address() as AddressInfo;
  };

  let stopping: Promise<void> | undefined;
  const stop = async () => {
    for (const listener of listeners) listener.close();
    await Promise.all([edge.stop(), external.stop()]);
  };

  return {
    listen,
    prepare: () => edge.prepare(),
    accept: (socket) => external.accept(socket),
    async start() {
      if (!('external' in options.listen)) await listen(options.listen);
    },
    stop: () => (stopping ??= stop()),
    address() {
      if ('external' in options.listen) return options.listen.external;
      const [first] = listeners;
      if (!first) throw new Error('the server has not been started');
      return first.address() as AddressInfo;
    },
  };
}
