// Writes audit events (audit.k8s.io/v1). A policy selects the requests, their stages, and whether
// bodies are included.
import type { StatusError } from '../../../core/api/meta/status-error.ts';
import { groupVersion } from '../../../core/api/resource-definition.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { formatMicroTime } from '../../../core/base/pure/time.ts';
import type { Random } from '../../../core/base/random.ts';
import type { ApiRequest, ApiResponse, UserInfo } from '../api-request.ts';
import type { Attributes } from '../authorization/attributes.ts';
import { bodyValue } from '../handlers/body-text.ts';
import type { HttpExchange } from '../wire/exchange.ts';
import {
  LEVELS,
  defaultAuditPolicy,
  type AuditDecision,
  type AuditLevel,
  type AuditPolicy,
  type AuditStage,
} from './audit-policy.ts';

/** The sink for audit events. It must not throw or block. */
export interface AuditLog {
  readonly random: Random;
  /** Default: each request is logged once, without bodies. */
  readonly policy?: AuditPolicy | undefined;
  write(event: object): void;
}

/** The audit data that is collected while a request is handled. */
export interface AuditedRequest {
  readonly receivedMs: number;
  /** Recorded early, because a closed socket no longer reports its peer. */
  readonly sourceIP: string;
  /** Absent if authentication failed. */
  user?: UserInfo;
  impersonated?: UserInfo;
  /** Absent when the path could not be read. */
  attributes?: Attributes & { readonly version?: string };
  /** The request that was passed to the handler, and the handler's response. */
  request?: ApiRequest;
  response?: ApiResponse;
  /** Set when the request was refused or failed. */
  error?: StatusError;
  /** The audit annotations from admission. */
  annotations?: Record<string, string>;
  /** The same in all events about the request. */
  auditID?: string;
  decision?: AuditDecision;
}

/** Writes the audit events that the policy requires at each stage of a request. */
export interface Auditor {
  /** Called when the user and the request attributes are known. */
  received(exchange: HttpExchange, request: AuditedRequest): void;
  /** Called when the headers of a long-running response have been sent. */
  started(exchange: HttpExchange, request: AuditedRequest): void;
  /** When the request has been answered with `code`. */
  complete(exchange: HttpExchange, request: AuditedRequest, code: number): void;
}

const USER_AGENT_MAX = 1024;

/** An auditor that writes to a log (API-117). */
export function createAuditor(log: AuditLog, clock: Clock): Auditor {
  const { random, policy = defaultAuditPolicy } = log;
  const decide = (request: AuditedRequest): AuditDecision =>
    (request.decision ??= policy(request.user, request.attributes));
  const isWanted = (request: AuditedRequest, stage: AuditStage) => {
    const { level, omitStages } = decide(request);
    return level !== 'None' && !omitStages.has(stage);
  };
  const write = (exchange: HttpExchange, request: AuditedRequest, rest: Stage) => {
    request.auditID ??= random.uuid();
    log.write(auditEvent(exchange, request, { ...rest, nowMs: clock.now() }));
  };
  return {
    received(exchange, request) {
      if (isWanted(request, 'RequestReceived')) {
        write(exchange, request, { stage: 'RequestReceived', code: undefined });
      }
    },
    started(exchange, request) {
      if (isWanted(request, 'ResponseStarted')) {
        write(exchange, request, { stage: 'ResponseStarted', code: 200 });
      }
    },
    complete(exchange, request, code) {
      if (!isWanted(request, 'ResponseComplete')) return;
      const stage = { stage: 'ResponseComplete', code } as const;
      if (!isAtLeast(decide(request).level, 'Request')) return write(exchange, request, stage);
      void bodiesOf(request).then((bodies) => write(exchange, request, { ...stage, bodies }));
    },
  };
}

interface Stage {
  readonly stage: AuditStage;
  /** Absent before there is an answer. */
  readonly code: number | undefined;
  readonly bodies?: object;
}

function auditEvent(
  exchange: HttpExchange,
  request: AuditedRequest,
  { stage, code, bodies, nowMs }: Stage & { nowMs: number },
): object {
  const { user, impersonated, attributes, error, annotations } = request;
  const userAgent = exchange.headers['user-agent']?.slice(0, USER_AGENT_MAX);
  return {
    kind: 'Event',
    apiVersion: 'audit.k8s.io/v1',
    level: request.decision?.level,
    auditID: request.auditID,
    stage,
    requestURI: exchange.uri,
    verb: attributes?.verb ?? exchange.method.toLowerCase(),
    user: user === undefined ? {} : userEntry(user),
    ...(impersonated === undefined ? {} : { impersonatedUser: userEntry(impersonated) }),
    sourceIPs: [request.sourceIP],
    ...(userAgent === undefined ? {} : { userAgent }),
    ...objectReference(attributes),
    ...(code === undefined ? {} : { responseStatus: { metadata: {}, ...failure(error), code } }),
    ...bodies,
    requestReceivedTimestamp: formatMicroTime(request.receivedMs),
    stageTimestamp: formatMicroTime(nowMs),
    ...(annotations === undefined ? {} : { annotations }),
  };
}

const isAtLeast = (level: AuditLevel, other: AuditLevel) =>
  LEVELS.indexOf(level) >= LEVELS.indexOf(other);

/** The request body and, if the audit level includes it, the response body. */
async function bodiesOf({ request, response, error, decision }: AuditedRequest): Promise<object> {
  const asked = request && (await bodyValue(request));
  const answered =
    decision?.level === 'RequestResponse' ? (error?.status ?? objectOf(response)) : undefined;
  const omit = decision?.omitManagedFields === true;
  const shown = (value: unknown) => (omit ? withoutManagedFields(value) : value);
  return {
    ...(asked === undefined ? {} : { requestObject: shown(asked) }),
    ...(answered === undefined ? {} : { responseObject: shown(answered) }),
  };
}

function objectOf(response: ApiResponse | undefined): unknown {
  if (response?.kind === 'object') return response.stored.object;
  if (response?.kind !== 'list') return undefined;
  const { resource, metadata } = response;
  const items = response.items.map(({ object }) => object);
  return { kind: `${resource.kind}List`, apiVersion: groupVersion(resource), metadata, items };
}

function withoutManagedFields(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const { metadata, items } = value as { metadata?: object; items?: unknown };
  const has = typeof metadata === 'object' && metadata !== null && 'managedFields' in metadata;
  // Avoid an unnecessary copy, because a body may have very many properties.
  if (!has && !Array.isArray(items)) return value;
  const copy: Record<string, unknown> = { ...value };
  if (metadata) {
    const { managedFields: _, ...rest } = metadata as { managedFields?: unknown };
    copy['metadata'] = rest;
  }
  if (Array.isArray(items)) copy['items'] = items.map(withoutManagedFields);
  return copy;
}

function userEntry({ name, uid, groups, extra }: UserInfo) {
  return {
    username: name,
    ...(uid === '' ? {} : { uid }),
    groups,
    ...(extra === undefined || Object.keys(extra).length === 0 ? {} : { extra }),
  };
}

function objectReference(attributes: AuditedRequest['attributes']): { objectRef?: object } {
  if (!attributes || 'path' in attributes) return {};
  const { resource, namespace, name, group, version = '', subresource } = attributes;
  const parts = { resource, namespace, name, apiGroup: group, apiVersion: version, subresource };
  return { objectRef: Object.fromEntries(Object.entries(parts).filter(([, text]) => text !== '')) };
}

function failure(error: StatusError | undefined) {
  if (!error) return {};
  const { status, message, reason } = error.status;
  return { status, message, reason };
}
