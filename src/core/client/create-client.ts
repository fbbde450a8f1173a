// The client over any transport: paths from the resource table, queries from the selections.
import type { DeleteOptions, Status } from '../api/generated/types.ts';
import {
  namespacedName,
  namespaceOf,
  type KubernetesList,
  type KubernetesObject,
} from '../api/meta/object.ts';
import { groupVersion, resourcePath, type ResourceDefinition } from '../api/resource-definition.ts';
import type {
  Client,
  ListSelection,
  PatchType,
  ResourceClient,
  WatchSelection,
  WriteOptions,
} from './client.ts';
import { dropNullFields } from './drop-null-fields.ts';
import type { NamedClient } from './named-client.ts';
import { withKindInErrors } from './not-served.ts';
import type { Transport, TransportRequest } from './transport.ts';

const PATCH_CONTENT_TYPES: Record<PatchType, string> = {
  json: 'application/json-patch+json',
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  apply: 'application/apply-patch+yaml',
};

/** A client that sends everything through `transport`, which stays the caller's to close. */
export function createClient(transport: Transport): NamedClient {
  const client: Client = {
    transport,
    resource: (definition) => createResourceClient(transport, definition),
  };
  return client as NamedClient;
}

function createResourceClient<T extends KubernetesObject>(
  transport: Transport,
  resource: ResourceDefinition<T>,
): ResourceClient<T> {
  const path = (place: { namespace?: string; name?: string; subresource?: string } = {}) =>
    resourcePath(resource, place);
  const asked = dropNullFields(withKindInErrors(transport, resource), resource);
  const send = async <R>(request: TransportRequest) =>
    (await asked.request(request)) as unknown as R;
  const put = (object: T, subresource: string, options?: WriteOptions) =>
    send<T>({
      method: 'PUT',
      path: path({ ...namespacedName(object), subresource }),
      body: object,
      ...written(options),
    });
  return {
    resource,
    get: (name, { resourceVersion, signal } = {}) =>
      send<T>({
        method: 'GET',
        path: path(name),
        query: query({ resourceVersion }),
        ...abortable(signal),
      }),
    list: async (selection = {}, { signal, trimItem } = {}) => {
      const place = { ...selected(resource, selection), ...(trimItem && { trimItem }) };
      const list = await send<KubernetesList<T>>({ method: 'GET', ...place, ...abortable(signal) });
      return typed(resource, list);
    },
    watch: (selection, handler, { signal } = {}) =>
      asked.watch(
        { method: 'GET', ...selected(resource, selection, 'watch'), ...abortable(signal) },
        handler,
      ),
    create: (object, options) =>
      send<T>({
        method: 'POST',
        path: path({ namespace: namespaceOf(object) }),
        body: object,
        ...written(options),
      }),
    update: (object, options) => put(object, '', options),
    updateStatus: (object, options) => put(object, 'status', options),
    patch: (name, { type, body }, options) =>
      send<T>({
        method: 'PATCH',
        path: path(name),
        body,
        contentType: PATCH_CONTENT_TYPES[type],
        ...written(options),
      }),
    apply: (object, options) =>
      send<T>({
        method: 'PATCH',
        path: path(namespacedName(object)),
        body: object,
        contentType: PATCH_CONTENT_TYPES.apply,
        ...written(options),
      }),
    delete: (name, options) =>
      send<T | Status>({ method: 'DELETE', path: path(name), ...deletion(options) }),
    deleteCollection: async (selection, options) => {
      const request = { ...deletion(options), ...selected(resource, selection) };
      await send<object>({ method: 'DELETE', ...request });
    },
    createSubresource: (name, body) => send<object>({ method: 'POST', path: path(name), body }),
  };
}

function selected(
  resource: ResourceDefinition,
  { namespace, ...rest }: WatchSelection | ListSelection,
  verb: 'list' | 'watch' = 'list',
): { path: string; query: Record<string, string> } {
  return {
    path: resourcePath(resource, namespace === undefined ? {} : { namespace }),
    query: query({ ...rest, ...(verb === 'watch' ? { watch: true } : {}) }),
  };
}

function abortable(signal: AbortSignal | undefined): Pick<TransportRequest, 'signal'> {
  return signal === undefined ? {} : { signal };
}

/** Adds apiVersion and kind to the items of a list, because Go API servers omit them. */
function typed<T extends KubernetesObject>(
  resource: ResourceDefinition<T>,
  list: KubernetesList<T>,
): KubernetesList<T> {
  const items = list.items ?? [];
  if (items.every(({ kind }) => kind !== undefined)) return list;
  const type = { apiVersion: groupVersion(resource), kind: resource.kind };
  return { ...list, items: items.map((item) => ({ ...type, ...item })) };
}

function written(options: WriteOptions = {}): Pick<TransportRequest, 'query' | 'signal'> {
  const { dryRun, fieldManager, fieldValidation, force, signal } = options;
  return {
    query: query({ dryRun: dryRun ? 'All' : undefined, fieldManager, fieldValidation, force }),
    ...abortable(signal),
  };
}

/** Omits the body if no option is set. A dry run is in the query too, as for other writes. */
function deletion(options: DeleteOptions = {}): Pick<TransportRequest, 'body' | 'query'> {
  const said = Object.values(options).some((value) => value !== undefined);
  const body = { kind: 'DeleteOptions', apiVersion: 'v1', ...options };
  return said ? { body, ...(options.dryRun?.length && { query: { dryRun: 'All' } }) } : {};
}

function query(
  parameters: Record<string, string | number | boolean | undefined>,
): Record<string, string> {
  const result: Record<string, string> = {};
  for (const [key, value] of Object.entries(parameters)) {
    if (value !== undefined) result[key] = String(value);
  }
  return result;
}
