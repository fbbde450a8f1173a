// The core of the API server, which routes each request to the handler of its verb and
// (sub)resource.
import { DEFAULT_VERSION } from '../../core/api/emulated-version.ts';
import type { RuleContext } from '../../core/api/kind-rules.ts';
import { goQuote } from '../../core/api/meta/go-quote.ts';
import { validatePathSegmentName } from '../../core/api/meta/names.ts';
import {
  badRequest,
  notFound,
  statusError,
  type StatusError,
} from '../../core/api/meta/status-error.ts';
import { podMetrics } from '../../core/api/metrics/metrics-resources.ts';
import { storedVersionConversion } from '../../core/api/other-forms.ts';
import {
  apiServices,
  bindings,
  componentStatuses,
  customResourceDefinitions,
} from '../../core/api/other-resources.ts';
import {
  isCustom,
  resourcePath,
  type ResourceDefinition,
  type Verb,
} from '../../core/api/resource-definition.ts';
import { builtinResources } from '../../core/api/resources.ts';
import type { Clock } from '../../core/base/clock.ts';
import type { Logger } from '../../core/base/logger.ts';
import { assert, assertDefined } from '../../core/base/pure/assert.ts';
import type { Random } from '../../core/base/random.ts';
import { WEBHOOK_TUNNEL_PATH } from '../../core/base/webhook-line.ts';
import type { Store } from '../storage/store.ts';
import { admitConnect } from './admission/admit-subresource.ts';
import type { Aggregation } from './aggregation/aggregation.ts';
import { requestRemoteObject } from './aggregation/request-remote-object.ts';
import {
  MASTERS_GROUP,
  type ApiHandler,
  type ApiRequest,
  type ApiResponse,
} from './api-request.ts';
import { requestAttributes } from './authorization/attributes.ts';
import { createAuthorizer, requireAllowed, type Authorizer } from './authorization/authorizer.ts';
import { createCrdReconciler, type ReconcileCrds } from './custom-resources/crd-reconciler.ts';
import { createCustomResources, type CustomResources } from './custom-resources/custom-registry.ts';
import { endWatchOnCrdChange } from './custom-resources/end-watch-on-crd-change.ts';
import { loadSchemaCompilers } from './custom-resources/load-schema-compilers.ts';
import { retryWithConversion } from './custom-resources/webhook-store.ts';
import { deprecationOf } from './deprecation.ts';
import type { NodeDialer, OutsideDialer } from './dialers.ts';
import { handleComponentStatus } from './handlers/component-status.ts';
import { handleCreate } from './handlers/create.ts';
import { handleDelete, handleDeleteCollection } from './handlers/delete.ts';
import { handleGet } from './handlers/get.ts';
import type {
  ComponentName,
  Handler,
  HandlerContext,
  ResourceRequest,
  TokenIssuer,
} from './handlers/handler-context.ts';
import { handleList } from './handlers/list.ts';
import { handleMetrics } from './handlers/metrics/metrics.ts';
import { handlePatch } from './handlers/patch.ts';
import { reviewHandler } from './handlers/reviews/review-table.ts';
import { handleBindings } from './handlers/subresources/binding.ts';
import { findSubresource } from './handlers/subresources/subresource-table.ts';
import { handleUpdate } from './handlers/update.ts';
import { withWarningsOnError } from './handlers/warned.ts';
import { handleWatch } from './handlers/watch.ts';
import type { TokenReviewer } from './identity/authentication.ts';
import type { ExtraCaSource } from './identity/trust.ts';
import { createConvertingStore } from './registry/converting-store.ts';
import type { ContinueTokenExpiry } from './registry/expire-continue-tokens.ts';
import { collectionPrefix } from './registry/object-keys.ts';
import { builtinTable, type ResourceTable } from './registry/resource-table.ts';
import { createServiceAllocator } from './registry/service-allocator.ts';
import {
  methodNotAllowed,
  parseRequestInfo,
  resourceNotServed,
  type RequestInfo,
} from './request-info.ts';
import { rulesFor } from './served-kinds.ts';
import { createWebhookClient } from './webhooks/webhook-client.ts';
import { createWebhookTunnels, type WebhookTunnels } from './webhooks/webhook-tunnels.ts';

export interface ApiHandlerOptions {
  /** Must be started. */
  readonly store: Store;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly dialNode: NodeDialer;
  /** Connects to webhooks outside the cluster. Default: a direct connection. */
  readonly dialOutside?: OutsideDialer | undefined;
  /** CAs that webhook clients trust in addition to those of Node.js. */
  readonly moreAuthorities?: ExtraCaSource | undefined;
  /** Default `10.96.0.0/12`. */
  readonly clusterIpRange?: string;
  readonly featureGates?: RuleContext['featureGates'];
  readonly emulatedVersion?: RuleContext['emulatedVersion'];
  /** Issues service account tokens. If absent, `serviceaccounts/token` answers 503. */
  readonly tokenIssuer?: TokenIssuer;
  /** Default: an authorizer that uses the RBAC objects in the store. */
  readonly authorizer?: Authorizer;
  /** For TokenReviews; default: no token is known. */
  readonly reviewToken?: TokenReviewer;
  /** Serves metrics.k8s.io from the kubelets' statistics. Default: false. */
  readonly nodesHaveMetrics?: boolean;
  /** The components that run beside this server, for ComponentStatuses. */
  readonly components?: ReadonlySet<ComponentName>;
  /** The NetworkPolicy enforcer, if any. */
  readonly policies?: HandlerContext['policies'];
  readonly admission?: HandlerContext['admission'];
  readonly builtInPolicy?: HandlerContext['builtInPolicy'];
  readonly removalDelayMs?: HandlerContext['removalDelayMs'];
  /** Default: the resources of the stored CRDs. */
  readonly customResources?: CustomResources;
  /** Aggregated API servers, if any. */
  readonly aggregation?: Aggregation | undefined;
  /** Decides when continue tokens expire. Default: when the store has compacted their revision. */
  readonly pages?: Pick<ContinueTokenExpiry, 'oldestRevision'>;
}

export const DEFAULT_CLUSTER_IP_RANGE = '10.96.0.0/12';

const CONNECTIONS: readonly string[] = ['exec', 'attach', 'portforward'];

const verbHandlers: Readonly<Record<Verb, Handler>> = {
  get: handleGet,
  list: handleList,
  watch: handleWatch,
  create: handleCreate,
  update: handleUpdate,
  patch: handlePatch,
  delete: handleDelete,
  deletecollection: handleDeleteCollection,
};

/**
 * Creates the handler for authenticated requests on resource paths (`isResourcePath`). The caller
 * must serve all other paths. The handler starts no timers and does not need to be stopped.
 */
export function createApiHandler(options: ApiHandlerOptions): ApiHandler {
  const { store, clock, random, logger, dialNode, tokenIssuer, aggregation } = options;
  const clusterIpRange = options.clusterIpRange ?? DEFAULT_CLUSTER_IP_RANGE;
  const customResources = options.customResources ?? createCustomResources(store);
  const lines = createWebhookTunnels(clock, options.dialOutside);
  const context: HandlerContext = {
    store,
    customResources,
    clock,
    random,
    logger,
    dialNode,
    tokenIssuer,
    pages: options.pages,
    components: options.components ?? new Set(),
    policies: options.policies,
    admission: options.admission,
    builtInPolicy: options.builtInPolicy,
    removalDelayMs: options.removalDelayMs,
    authorizer: options.authorizer ?? createAuthorizer(store),
    webhooks: createWebhookClient({
      store,
      clock,
      dialNode,
      dialOutside: lines.dial,
      moreAuthorities: options.moreAuthorities,
    }),
    reviewToken: options.reviewToken ?? (() => ({ error: 'invalid bearer token' })),
    ruleSettings: {
      featureGates: options.featureGates ?? new Map(),
      emulatedVersion: options.emulatedVersion ?? DEFAULT_VERSION,
    },
    serviceAllocator: createServiceAllocator({ store, random, clusterIpRange }),
  };
  const resourceMetrics = options.nodesHaveMetrics === true;
  const handler: ApiHandler = (request) =>
    handle(context, request, { resourceMetrics, customResources, settle, aggregation, lines });
  const deleteAll = async (resource: ResourceDefinition, namespace: string) => {
    await handler(deleteRequest(resource, namespace));
  };
  const settle = createCrdReconciler({ store, clock, random, logger, deleteAll });
  return handler;
}

/** The server's own request to delete a collection. */
function deleteRequest(resource: ResourceDefinition, namespace: string): ApiRequest {
  return {
    method: 'DELETE',
    path: resourcePath(resource, { namespace }),
    query: new URLSearchParams(),
    user: { name: 'system:apiserver', uid: '', groups: [MASTERS_GROUP] },
    body: undefined,
    contentType: '',
    userAgent: 'apiserver',
    signal: () => new AbortController().signal,
  };
}

interface Serving {
  readonly resourceMetrics: boolean;
  readonly customResources: CustomResources;
  readonly settle: ReconcileCrds;
  readonly lines: WebhookTunnels;
  readonly aggregation: Aggregation | undefined;
}

async function handle(
  context: HandlerContext,
  request: ApiRequest,
  serving: Serving,
): Promise<ApiResponse> {
  const { resourceMetrics, customResources } = serving;
  const info = request.info ?? parseRequestInfo(request);
  if (!info) return acceptLine(context, request, serving.lines);
  authorize(context, request, info);
  const remote = serving.aggregation?.apis.find(info);
  if (remote && serving.aggregation) {
    const { clock } = context;
    return requestRemoteObject(serving.aggregation.client, remote, { request, info, clock });
  }
  if (resourceMetrics && info.group === podMetrics.group && info.version === podMetrics.version) {
    return handleMetrics(context, request, info);
  }
  const isBuiltin = builtinTable.hasGroupVersion(info);
  if (!isBuiltin && !customResources.hasGroupVersion(info)) return unknownVersion(info);
  const table = isBuiltin ? builtinTable : customResources;
  // Outside the built-in groups, an unserved resource is a plain unknown path.
  if (!isBuiltin && !isServed(info, table)) return unknownPath();
  const resource = findResource(info, table);
  if (needsEngines(resource, info)) await loadSchemaCompilers();
  requireName(info);
  const rules = assertDefined(rulesFor(resource), `rules of ${resource.resource}`);
  const target: ResourceRequest = { request, info, resource, rules };
  const handler = handlerOf(target);
  const admitted = admitConnect(context, target);
  if (admitted) await admitted;
  const response = await withWarningsOnError(
    () => deprecationOf(resource),
    () => runHandler(context, target, handler),
  );
  await afterWrite(target, serving);
  return response;
}

/**
 * Accepts a webhook line, which is a reverse tunnel to the webhooks of an operator in development.
 * This is the only non-resource path that reaches this handler.
 */
function acceptLine(
  { authorizer }: HandlerContext,
  { path, user }: ApiRequest,
  lines: WebhookTunnels,
): ApiResponse {
  assert(path.startsWith(WEBHOOK_TUNNEL_PATH), `${path} is the path of a resource`);
  // Requires `post`, because read-only roles have `get` on all paths.
  requireAllowed(authorizer, user, { verb: 'post', path });
  return {
    kind: 'line',
    offer: (line) => lines.offer(path.slice(WEBHOOK_TUNNEL_PATH.length), line),
  };
}

/** The regex engine is needed for custom objects and for writes of CRDs, but not to read CRDs. */
function needsEngines(resource: ResourceDefinition, { verb }: RequestInfo): boolean {
  return isCustom(resource) || (resource === customResourceDefinitions && !READS.includes(verb));
}

/** Runs a handler over a view of the store that converts objects to the requested version. */
async function runHandler(
  context: HandlerContext,
  target: ResourceRequest,
  handler: Handler,
): Promise<ApiResponse> {
  const { store, customResources, webhooks: client, random } = context;
  const { resource, info } = target;
  if (!isCustom(resource)) {
    const conversion = storedVersionConversion(resource);
    if (!conversion) return handler(context, target);
    const form = createConvertingStore(store, resource, conversion);
    return handler({ ...context, store: form }, target);
  }
  const { store: shown, webhookStore } = customResources.access(resource, { client, random });
  const run = () => handler({ ...context, store: shown }, target);
  if (webhookStore && info.verb === 'watch') {
    // A watch lists its objects when it opens and cannot be retried then, so convert them first.
    const prefix = collectionPrefix(resource, info.namespace);
    await retryWithConversion(webhookStore, () => webhookStore.list(prefix));
  }
  const response = await (webhookStore ? retryWithConversion(webhookStore, run) : run());
  return response.kind === 'watch' ? endWatchOnCrdChange(store, resource, response) : response;
}

const READS: readonly Verb[] = ['get', 'list', 'watch'];
const ENDS: readonly Verb[] = ['delete', 'deletecollection', 'update', 'patch'];

/** Writes to CRDs and APIServices trigger a reconciliation of the CRDs. */
const SETTLED: readonly ResourceDefinition[] = [customResourceDefinitions, apiServices];

/**
 * Reconciles CRDs after a write, so that a new CRD is established before the reply, and a
 * terminating CRD is removed once its last object is deleted.
 */
async function afterWrite({ resource, info }: ResourceRequest, { settle }: Serving): Promise<void> {
  if (SETTLED.includes(resource) && !READS.includes(info.verb)) await settle();
  if (resource.custom?.isEnding && ENDS.includes(info.verb)) void settle();
}

/** Throws 403. Connecting to a container also requires the verb `create` (API-1105). */
function authorize({ authorizer }: HandlerContext, request: ApiRequest, info: RequestInfo): void {
  const attributes = requestAttributes(info, request.query);
  requireAllowed(authorizer, request.user, attributes);
  const connects = CONNECTIONS.includes(info.subresource) && info.resource === 'pods';
  if (!connects || attributes.verb === 'create') return;
  requireAllowed(authorizer, request.user, { ...attributes, verb: 'create' });
}

/** Throws 400 for a name that is not a safe path segment. */
function requireName({ name }: RequestInfo): void {
  if (!/^\.{1,2}$|[/%]/.test(name)) return;
  const [why] = validatePathSegmentName(name);
  if (why !== undefined) throw badRequest(`Name parameter invalid: ${goQuote(name)}: ${why}`);
}

/** The error for a verb that a custom resource does not support. */
function notSupported({ group, resource }: ResourceDefinition, verb: Verb): StatusError {
  const message = `${verb} is not supported on resources of kind "${resource}.${group}"`;
  return statusError('MethodNotAllowed', message, { details: { group, kind: resource } });
}

const NAMED: readonly Verb[] = ['update', 'patch'];

/** Makes the checks for custom resources that routing makes for built-in ones. */
function checkCustom(resource: ResourceDefinition, { verb, name }: RequestInfo): void {
  if (NAMED.includes(verb) && name === '') throw badRequest('name must be provided');
  // A terminating CRD accepts no new objects (API-1007).
  if (resource.custom?.isEnding && verb === 'create') throw notSupported(resource, verb);
}

/** API-116: an unknown version gets a Status in a built-in group, and a plain 404 elsewhere. */
function unknownVersion({ group }: RequestInfo): ApiResponse {
  if (builtinResources.some((resource) => resource.group === group)) throw resourceNotServed();
  return unknownPath();
}

/** API-116: the plain-text 404 for an unknown path. */
function unknownPath(): ApiResponse {
  const body = '404 page not found\n';
  return { kind: 'plain', code: 404, contentType: 'text/plain; charset=utf-8', body };
}

type Table = Pick<ResourceTable, 'find'>;

const ACROSS_NAMESPACES: readonly Verb[] = ['list', 'watch'];

/**
 * True if the resource exists and the request fits its scope. Across all namespaces, a namespaced
 * resource can only be listed.
 */
function isServed(info: RequestInfo, table: Table): boolean {
  const resource = table.find(info);
  if (!resource) return false;
  if (!resource.namespaced) return info.namespace === '';
  if (info.namespace !== '') return true;
  if (resource.custom && !ACROSS_NAMESPACES.includes(info.verb)) return false;
  return info.name === '' && resource.verbs.includes('list');
}

/** Throws 404. */
function findResource(info: RequestInfo, table: Table): ResourceDefinition {
  const resource = table.find(info);
  if (!resource || !isServed(info, table)) throw resourceNotServed();
  return resource;
}

function handlerOf(target: ResourceRequest): Handler {
  const { resource, info } = target;
  if (info.subresource === '') {
    if (!resource.verbs.includes(info.verb)) throw methodNotAllowed();
    if (resource.custom) checkCustom(resource, info);
    if (resource === bindings) return handleBindings;
    if (resource === componentStatuses) return handleComponentStatus;
    return reviewHandler(resource) ?? verbHandlers[info.verb];
  }
  if (!resource.subresources.includes(info.subresource)) {
    throw resource.custom ? notFound(resource, info.name) : resourceNotServed();
  }
  const handlers = findSubresource(resource, info.subresource);
  if (!handlers) throw resourceNotServed();
  const handler = handlers[info.verb];
  if (!handler) throw resource.custom ? notSupported(resource, info.verb) : methodNotAllowed();
  return handler;
}
