// Joins TLS, HTTP, discovery and the handler. server.ts loads it for the first connection.
import { builtinTypes } from '../../core/api/meta/type-model.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { builtinResources } from '../../core/api/resources.ts';
import { fetchRemoteOpenApiUrls } from './aggregation/remote-openapi.ts';
import { createLiveDiscovery } from './discovery/discovery.ts';
import { createDispatcher, type Dispatcher, type DispatcherOptions } from './dispatcher.ts';
import { createHttpsServer, type HttpsServer, type Tls } from './https-server.ts';
import { createMetrics } from './metrics.ts';
import { createLiveOpenApi } from './openapi/openapi.ts';

export type HttpsServersOptions = Pick<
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
  /** The TLS settings for connections that are passed to `accept`. Default: `tls`. */
  readonly externalTls?: Tls | undefined;
  /** Default: all built-in ones. */
  readonly resources?: readonly ResourceDefinition[];
  /** The resources of CRDs, if any. Returns the same array until something changes. */
  readonly customResources?: () => readonly ResourceDefinition[];
  /** Metrics of other components, shown with the server's own at /metrics. */
  readonly componentMetrics?: { render(): string };
};

export interface HttpsServers {
  readonly own: HttpsServer;
  /** The edge that serves the connections that the caller has accepted. */
  readonly external: HttpsServer;
}

type Listed = () => readonly ResourceDefinition[];

const NONE: readonly ResourceDefinition[] = [];

/** Joins built-in and custom resources, and returns the identical list while they do not change. */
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

function dispatcherOf(options: HttpsServersOptions): Dispatcher {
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
      aggregation && (() => fetchRemoteOpenApiUrls({ ...aggregation, clock })),
    ),
    metrics: createMetrics(options.componentMetrics),
  });
}

export function createHttpsServers(options: HttpsServersOptions): HttpsServers {
  let shared: Dispatcher | undefined;
  const dispatcher = () => (shared ??= dispatcherOf(options));
  return {
    own: createHttpsServer({ ...options, dispatcher }),
    external: createHttpsServer({
      ...options,
      dispatcher,
      tls: options.externalTls ?? options.tls,
    }),
  };
}
