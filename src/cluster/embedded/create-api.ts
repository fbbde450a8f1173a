// Puts the API server of the embedded control plane together: its handler, and its listeners.
import type { RuleContext } from '../../core/api/kind-rules.ts';
import { notFound, statusError } from '../../core/api/meta/status-error.ts';
import { metricsResources } from '../../core/api/metrics/metrics-resources.ts';
import { ordinalSets } from '../../core/api/ordinal/any-set.ts';
import { mistakesPolicy } from '../../core/api/ordinal/mistakes-policy.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { builtinResources, nodes, pods } from '../../core/api/resources.ts';
import type { MetricRegistry } from '../../core/base/metric-registry.ts';
import type { NodeConnection } from '../../core/base/node-connection.ts';
import { createAggregation, type Aggregation } from '../apiserver/aggregation/aggregation.ts';
import { createApiHandler, DEFAULT_CLUSTER_IP_RANGE } from '../apiserver/api-handler.ts';
import { MASTERS_GROUP, type ApiHandler, type UserInfo } from '../apiserver/api-request.ts';
import type { AuditLog } from '../apiserver/audit/audit.ts';
import { createAuthorizer, type Authorizer } from '../apiserver/authorization/authorizer.ts';
import {
  createCustomResources,
  type CustomResources,
} from '../apiserver/custom-resources/custom-registry.ts';
import type { OutsideDialer } from '../apiserver/dialers.ts';
import type { ComponentName } from '../apiserver/handlers/handler-context.ts';
import type { HealthChecks } from '../apiserver/health.ts';
import {
  createAuthenticator,
  createTokenReviewer,
  type Authenticator,
} from '../apiserver/identity/authentication.ts';
import { FRONT_PROXY, type Certificates } from '../apiserver/identity/certificates.ts';
import { createServiceAccountReviewer } from '../apiserver/identity/service-account-review.ts';
import {
  createServiceAccountTokenIssuer,
  type ServiceAccountTokenIssuer,
} from '../apiserver/identity/service-account-tokens.ts';
import type { ExtraCaSource } from '../apiserver/identity/trust.ts';
import type { ContinueTokenExpiry } from '../apiserver/registry/expire-continue-tokens.ts';
import { getObject } from '../apiserver/registry/object-store.ts';
import { createServer, type ListenAddress } from '../apiserver/server.ts';
import { versionInfo } from '../apiserver/version.ts';
import type { Store } from '../storage/store.ts';
import { warnOnce, type ApiServerSettings } from './api-server-settings.ts';
import type { MachineSettings } from './machines.ts';

export interface ApiOptions extends MachineSettings {
  /** The store, which has not been started yet. */
  readonly store: Store;
  readonly listen: ListenAddress;
  /** Set when Ordinal runs in the place of kube-apiserver. */
  readonly apiServer?: ApiServerSettings | undefined;
  /** Connects to webhooks that are not in the cluster; default: directly. */
  readonly dialOutside?: OutsideDialer | undefined;
  /**
   * CAs that clients of webhooks and aggregated API servers trust, in addition to Node.js's own.
   */
  readonly moreAuthorities?: ExtraCaSource | undefined;
  /** Names of the controllers to run (selectControllers). */
  readonly controllers: ReadonlySet<string>;
  readonly featureGates: RuleContext['featureGates'];
  /** Receives an event for every request from outside; absent: there is no audit log. */
  readonly auditLog?: Omit<AuditLog, 'random'> | undefined;
}

const TOKEN_ISSUER = 'https://kubernetes.default.svc';

/**
 * The delay between marking an unscheduled pod as deleted and removing it. With etcd this takes
 * some milliseconds, and envtest suites rely on their controller seeing the pod as terminating.
 */
const ENVTEST_REMOVAL_DELAY_MS = 10;

export const clusterIpRangeOf = ({ apiServer }: ApiOptions) =>
  apiServer?.clusterIpRange ?? DEFAULT_CLUSTER_IP_RANGE;

/**
 * The built-in metrics API. It has no APIService, so that metrics-server can be installed in its
 * place.
 */
const builtInMetricsOf = ({ nodes }: ApiOptions) => (nodes.length > 0 ? metricsResources : []);

/**
 * The Kubernetes components that the enabled controllers stand for. Upstream runs the scheduler
 * separately from the controller manager.
 */
function componentsOf(controllers: ApiOptions['controllers']): ReadonlySet<ComponentName> {
  const others = [...controllers].filter((name) => name !== 'scheduler');
  return new Set<ComponentName>([
    ...(others.length > 0 ? (['controller-manager'] as const) : []),
    ...(controllers.has('scheduler') ? (['scheduler'] as const) : []),
  ]);
}

let setPolicy: ReturnType<typeof mistakesPolicy> | undefined;

/**
 * The policy that `ordinal install` creates on Kubernetes. Here it is built in, because a stored
 * policy would load the CEL engine at every start.
 */
function policyOfSets({ group, resource }: ResourceDefinition) {
  const isSet = group === ordinalSets.group && resource === ordinalSets.resource;
  return isSet ? (setPolicy ??= mistakesPolicy()) : undefined;
}

export interface Api {
  readonly handler: ApiHandler;
  readonly authorizer: Authorizer;
  readonly issuer: ServiceAccountTokenIssuer;
  readonly authenticator: Authenticator;
  readonly customResources: CustomResources;
  readonly aggregation: Aggregation;
}

function createAuthentication(
  { store, clock, random, apiServer }: ApiOptions,
  certificates: Certificates,
) {
  const accounts = apiServer?.serviceAccounts;
  const issuer = createServiceAccountTokenIssuer({
    key: accounts?.key ?? certificates.serviceAccountKey,
    issuer: accounts?.issuer ?? TOKEN_ISSUER,
    audiences: accounts?.audiences,
    clock,
    random,
  });
  const admin: UserInfo = { name: 'kubernetes-admin', uid: '', groups: [MASTERS_GROUP] };
  const reviewToken = createTokenReviewer({
    tokens: new Map([[certificates.adminToken, admin], ...(apiServer?.tokens ?? [])]),
    audiences: issuer.audiences,
    reviewToken: createServiceAccountReviewer({ issuer, store, clock }),
  });
  const authenticator = createAuthenticator({
    reviewToken,
    clock,
    frontProxy: { ca: certificates.frontProxyCa, names: [FRONT_PROXY] },
    allowsAnonymous: apiServer?.allowsAnonymous,
  });
  return { issuer, reviewToken, authenticator };
}

export function createApi(
  options: ApiOptions & { readonly pages: ContinueTokenExpiry },
  certificates: Certificates,
  connections: ReadonlyMap<string, NodeConnection>,
): Api {
  const { store, clock, random, logger, featureGates, emulatedVersion } = options;
  const { issuer, reviewToken, authenticator } = createAuthentication(options, certificates);
  const authorizer = createAuthorizer(store, options.apiServer?.authorizationModes);
  const customResources = createCustomResources(store);
  const network = {
    dialOutside: options.dialOutside,
    moreAuthorities: options.moreAuthorities,
    dialNode(name: string) {
      const connection = connections.get(name);
      if (connection) return connection;
      // For a missing node, kube-apiserver also reports NotFound with the resource `pods`.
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
    standIns: builtInMetricsOf(options),
  });
  const handler = createApiHandler({
    store,
    customResources,
    clock,
    random,
    logger,
    featureGates,
    emulatedVersion,
    clusterIpRange: clusterIpRangeOf(options),
    tokenIssuer: issuer,
    authorizer,
    reviewToken,
    nodesHaveMetrics: options.nodes.length > 0,
    components: componentsOf(options.controllers),
    policies: options.policies,
    admission: options.layout?.admission,
    builtInPolicy: options.controllers.has('ordinalset') ? policyOfSets : undefined,
    removalDelayMs: options.apiServer && ENVTEST_REMOVAL_DELAY_MS,
    aggregation,
    pages: options.pages,
    ...network,
  });
  return { handler, authorizer, issuer, authenticator, customResources, aggregation };
}

export function createApiServer(
  options: ApiOptions,
  parts: {
    api: Api;
    certificates: Certificates;
    healthChecks: HealthChecks;
    metrics: MetricRegistry;
    beforeServing: () => Promise<void>;
  },
) {
  const { api, certificates, healthChecks, metrics, beforeServing } = parts;
  const { clock, random, logger, auditLog, apiServer } = options;
  const { clientCa, serving, warnings } = apiServer ?? {};
  const ca = [certificates.ca, certificates.frontProxyCa, ...(clientCa ? [clientCa] : [])];
  return createServer({
    handler: warnOnce(api.handler, warnings),
    authenticator: api.authenticator,
    authorizer: api.authorizer,
    tokenKeys: api.issuer,
    aggregation: api.aggregation,
    audit: auditLog && { ...auditLog, random },
    version: versionInfo(options.emulatedVersion),
    customResources: () => api.customResources.resources(),
    resources: [...builtinResources, ...builtInMetricsOf(options)],
    healthChecks,
    componentMetrics: metrics,
    tls: { key: certificates.serverKey, cert: certificates.serverCertificate, ca },
    externalTls: serving && { key: serving.key, cert: serving.certificate, ca },
    listen: options.listen,
    beforeServing,
    logger,
    clock,
  });
}
