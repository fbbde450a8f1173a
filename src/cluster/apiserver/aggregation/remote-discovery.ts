// The discovery documents of extension API servers. The availability check of an APIService fetches
// them, so one request both checks the server and refreshes discovery.
import { text } from 'node:stream/consumers';
import { defineBuiltinResource } from '../../../core/api/define-resource.ts';
import type { APIServiceSpec } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import {
  groupVersion,
  type ResourceDefinition,
  type Verb,
} from '../../../core/api/resource-definition.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { MASTERS_GROUP, type UserInfo } from '../api-request.ts';
import { connectionErrorText } from '../wire/connection-failure.ts';
import { withDeadline } from '../wire/deadline.ts';
import type { RemoteApi, RemoteApis } from './remote-apis.ts';
import type { RemoteClient } from './remote-client.ts';

/** An entry of an APIResourceList. Every field except `name` may be missing. */
export interface RemoteResource {
  readonly name: string;
  readonly singularName?: string;
  readonly namespaced?: boolean;
  readonly group?: string;
  readonly version?: string;
  readonly kind?: string;
  readonly verbs?: readonly string[];
  readonly shortNames?: readonly string[];
  readonly categories?: readonly string[];
}

export interface RemoteVersion {
  readonly api: RemoteApi;
  /** False while the server's discovery is unavailable. */
  readonly isCurrent: boolean;
  /** Subresources are entries of their own: `flunders/status`. */
  readonly resources: readonly RemoteResource[];
}

export interface RemoteDiscovery {
  /** Returns the same array until something changes. */
  versions(): readonly RemoteVersion[];
  /** Fetches the discovery document of an APIService. Throws Error if that fails. */
  check(name: string): Promise<void>;
  /** Resources of the versions that are current. */
  resources(): readonly ResourceDefinition[];
  /** The group versions that are not current, such as `wardle.example.com/v1alpha1`. */
  silent(): readonly string[];
  /** Reports changes of discovery. Returns a function that unsubscribes. */
  subscribe(listener: () => void): () => void;
}

interface Learned {
  /** The Service that the document came from. */
  readonly service: APIServiceSpec['service'];
  readonly resources: readonly RemoteResource[];
}

/** The timeout of a discovery request. */
const CHECK_MS_MAX = 5_000;
const AGGREGATOR: UserInfo = {
  name: 'system:kube-aggregator',
  uid: '',
  groups: [MASTERS_GROUP],
};

/** Reads a document of the server. Throws Error. */
export async function fetchRemoteDocument(
  { client, clock }: { readonly client: RemoteClient; readonly clock: Clock },
  api: RemoteApi,
  path: string,
): Promise<unknown> {
  const endpoint = client.locate(api);
  const host = `${endpoint.host}:${endpoint.port}`;
  const url = `https://${host}${path}`;
  const headers = { accept: 'application/json', host };
  const get = async (signal: AbortSignal) => {
    const call = { method: 'GET', uri: path, user: AGGREGATOR, headers, signal };
    const { message } = await client.send(api, endpoint, call);
    return { statusCode: message.statusCode ?? 0, body: await text(message) };
  };
  try {
    const { statusCode, body } = await withDeadline({ clock, limitMs: CHECK_MS_MAX }, get).catch(
      (error) => {
        throw new Error(`Get "${url}": ${connectionErrorText(error)}`, { cause: error });
      },
    );
    if (statusCode < 200 || statusCode >= 300) {
      throw new Error(`bad status from ${url}: ${statusCode}`);
    }
    return JSON.parse(body) as unknown;
  } catch (error) {
    throw new Error(`failing or missing response from ${url}: ${connectionErrorText(error)}`, {
      cause: error,
    });
  }
}

/** Creates a cache of discovery documents, which is empty until the first `check`. */
export function createRemoteDiscovery(options: {
  readonly apis: RemoteApis;
  readonly client: RemoteClient;
  readonly clock: Clock;
}): RemoteDiscovery {
  const { apis } = options;
  const learned = new Map<string, Learned>();
  let shown: readonly RemoteApi[] | undefined;
  let versions: readonly RemoteVersion[] = [];
  const versionOf = (api: RemoteApi): RemoteVersion => {
    const known = learned.get(api.name);
    const isSame = known !== undefined && jsonEqual(known.service, api.spec.service);
    const isCurrent = api.isAvailable && isSame;
    return { api, isCurrent, resources: isCurrent ? known.resources : [] };
  };
  const listeners = new Set<() => void>();
  const current = () => {
    const now = apis.list();
    if (now !== shown) {
      versions = now.map(versionOf).filter(({ api, isCurrent }) => isCurrent || !api.hasStandIn);
    }
    shown = now;
    return versions;
  };
  return {
    versions: current,
    resources: () => current().flatMap(definitionsOf),
    silent: () =>
      current()
        .filter(({ isCurrent }) => !isCurrent)
        .map(({ api }) => groupVersion(api)),
    subscribe(listener) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    async check(name) {
      const api = apis.list().find((remoteApi) => remoteApi.name === name);
      if (!api) return;
      const document = await fetchRemoteDocument(options, api, `/apis/${groupVersion(api)}`);
      const resources = resourcesIn(document);
      const { service } = api.spec;
      if (jsonEqual(learned.get(name), { service, resources })) return;
      learned.set(name, { service, resources });
      for (const known of learned.keys()) {
        if (!apis.list().some((remoteApi) => remoteApi.name === known)) learned.delete(known);
      }
      shown = undefined;
      for (const listener of listeners) listener();
    },
  };
}

function resourcesIn(document: unknown): readonly RemoteResource[] {
  const { resources } = Object(document) as { resources?: unknown };
  if (!Array.isArray(resources)) return [];
  const isNamed = (entry: unknown) => typeof Object(entry).name === 'string';
  return (resources as RemoteResource[]).filter(isNamed);
}

/** The resources of a remote version, as definitions for our clients. */
function definitionsOf({ api, resources }: RemoteVersion): ResourceDefinition[] {
  return resources
    .filter(({ name }) => !name.includes('/'))
    .map(({ name, kind = '', namespaced = false, verbs = [] }) =>
      defineBuiltinResource(groupVersion(api), [name, kind], {
        cluster: !namespaced,
        verbs: verbs as readonly Verb[],
      }),
    );
}
