// The request and response types between the API server's edge (sockets, TLS and encodings, or an
// in-process call) and its handlers.
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http';
import type { Duplex, Readable } from 'node:stream';
import { jsonText } from '../../core/api/meta/exact-json.ts';
import type { JsonObject, KubernetesObject } from '../../core/api/meta/object.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import type { ExecRequest, RemoteProcess } from '../../core/base/node-connection.ts';
import type { RequestInfo } from './request-info.ts';

export interface UserInfo {
  readonly name: string;
  readonly uid: string;
  readonly groups: readonly string[];
  /** Further attributes from authentication, for reviews and the audit log. */
  readonly extra?: Readonly<Record<string, readonly string[]>>;
}

export const MASTERS_GROUP = 'system:masters';

/**
 * The user for the server's own writes at startup. These writes bypass webhooks and admission
 * policies, because no pod runs yet and the server must start so that a broken webhook can be
 * deleted. The user is compared by object identity, so no client can claim to be it.
 */
export const SERVER_STARTUP_USER: UserInfo = {
  name: 'system:apiserver',
  uid: '',
  groups: [MASTERS_GROUP],
};

export interface ApiRequest {
  readonly method: string;
  readonly path: string;
  readonly query: URLSearchParams;
  /** The parsed method and path, if the caller already has them. */
  readonly info?: RequestInfo | undefined;
  readonly user: UserInfo;
  /** Bytes off the wire, or an already decoded JSON value from an in-process caller. */
  readonly body: Buffer | object | undefined;
  /** The media type in lower case, without parameters. An empty string means JSON (API-102). */
  readonly contentType: string;
  readonly userAgent: string;
  /** A signal that is aborted when the caller has gone. */
  readonly signal: () => AbortSignal;
  /** Set for requests that are proxied to pods. */
  readonly forwarded?: { readonly headers: IncomingHttpHeaders; readonly sourceIP: string };
  /** Adds an audit annotation, if auditing is on. */
  readonly annotate?: (key: string, value: string) => void;
}

/** A stored object with its JSON bytes, so that it is encoded only once for all clients. */
export interface StoredObject<T extends KubernetesObject = KubernetesObject> {
  /** Decoded lazily, deeply frozen. */
  readonly object: T;
  /** The JSON text of `object`. */
  readonly encoded: Buffer;
}

export interface ObjectResponse {
  readonly kind: 'object';
  readonly code: number;
  /** Undefined for a Status and for other objects that cannot be shown as a Table. */
  readonly resource: ResourceDefinition | undefined;
  /** The subresource, such as `scale`, which determines the columns of a Table. */
  readonly subresource: string;
  readonly stored: StoredObject;
  readonly warnings: readonly string[];
}

export interface ListResponse {
  readonly kind: 'list';
  readonly resource: ResourceDefinition;
  readonly metadata: {
    readonly resourceVersion: string;
    readonly continue?: string;
    readonly remainingItemCount?: number;
  };
  readonly items: readonly StoredObject[];
  /** The warnings of a deletecollection request. */
  readonly warnings?: readonly string[];
}

export interface ApiWatchEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR';
  readonly stored: StoredObject;
}

export interface ApiWatchSink {
  /** Several events of one commit group at once, in order. */
  events(events: readonly ApiWatchEvent[]): void;
  /** Called once, to close the stream. */
  end(): void;
  /** Signals backpressure: while true, nothing is sent until `resume`. */
  readonly isFull?: () => boolean;
}

export interface OpenWatch {
  stop(): void;
  /** To be called when `isFull` has become false. */
  readonly resume?: () => void;
}

export interface WatchResponse {
  readonly kind: 'watch';
  readonly resource: ResourceDefinition;
  /**
   * Starts delivering events, possibly before this call returns. The returned handle stops the
   * watch.
   */
  open(sink: ApiWatchSink): OpenWatch;
}

/** A streamed response, such as a container log or a response that is proxied from a pod. */
export interface StreamResponse {
  readonly kind: 'stream';
  readonly code: number;
  readonly contentType: string;
  readonly headers?: OutgoingHttpHeaders;
  readonly stream: Readable;
}

/**
 * The response to exec and attach. The server's edge speaks the channel protocol with the client,
 * and then calls `connect`.
 */
export interface ProcessResponse {
  readonly kind: 'process';
  readonly request: Omit<ExecRequest, 'command'> & { stdout: boolean; stderr: boolean };
  /** If true, the process keeps running when its client disconnects. */
  readonly goesOn?: boolean;
  connect(): Promise<RemoteProcess>;
}

export interface PortForwardResponse {
  readonly kind: 'portforward';
  dial(port: number): Promise<Duplex>;
}

/**
 * Accepts a reverse tunnel, over which the server calls the webhooks of an operator in development.
 */
export interface WebhookTunnelResponse {
  readonly kind: 'line';
  offer(line: Duplex): void;
}

export interface PlainResponse {
  readonly kind: 'plain';
  readonly code: number;
  readonly contentType: string;
  readonly body: string | Buffer;
  readonly headers?: Readonly<Record<string, string>>;
}

export type ApiResponse =
  | ObjectResponse
  | ListResponse
  | WatchResponse
  | StreamResponse
  | ProcessResponse
  | PortForwardResponse
  | WebhookTunnelResponse
  | PlainResponse;

/** Handles one request of an authenticated user. Throws StatusError. */
export type ApiHandler = (request: ApiRequest) => Promise<ApiResponse>;

/** Wraps a synthesized object (Status, Scale, …) that is not in the store. */
export function asSynthesizedObject(object: KubernetesObject | JsonObject): StoredObject {
  const value = object as KubernetesObject;
  let encoded: Buffer | undefined;
  return {
    object: value,
    get encoded() {
      return (encoded ??= Buffer.from(jsonText(value)));
    },
  };
}

/** The annotation of the bookmark after the initial events of a watch (API-510). */
export const INITIAL_EVENTS_END = 'k8s.io/initial-events-end';
