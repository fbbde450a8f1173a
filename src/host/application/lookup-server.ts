// A read-only API server on the loopback address, from which Helm's `lookup` gets the objects of an
// installed application. This is how a chart is rendered as an upgrade without a cluster.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { DEFAULT_VERSION } from '../../api/emulated-version.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../api/meta/object.ts';
import { otherResources } from '../../api/other-resources.ts';
import { groupVersion } from '../../api/resource-definition.ts';
import { builtinResources } from '../../api/resources.ts';
import { valuesOf } from '../../lint/plan/credentials.ts';

/** Answers a GET request for a path of the API. Undefined: there is no such object. */
export type ApiReader = (path: string) => Promise<unknown>;

const NOT_FOUND = { apiVersion: 'v1', kind: 'Status', status: 'Failure', reason: 'NotFound' };

/** Calls `use` with a kubeconfig file for the server, which runs until `use` is done. */
export async function withLookupServer<T>(
  { read, folder }: { read: ApiReader; folder: string },
  use: (kubeconfig: string) => Promise<T>,
): Promise<T> {
  // It serves Secrets, and helm sends no token without TLS. So the path is the token.
  const prefix = `/${randomUUID()}`;
  const server = createServer(({ method, url = '' }, response) => {
    const send = (code: number, body: unknown) =>
      response.writeHead(code, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    const [path = ''] = url.slice(prefix.length).split('?');
    const answer = method === 'GET' && url.startsWith(`${prefix}/`) ? read(path) : undefined;
    Promise.resolve(answer).then(
      (body) => (body === undefined ? send(404, { ...NOT_FOUND, code: 404 }) : send(200, body)),
      (error: unknown) => send(500, { ...NOT_FOUND, reason: '', message: String(error) }),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  try {
    const { port } = server.address() as AddressInfo;
    const kubeconfig = join(mkdtempSync(join(folder, 'lookup-')), 'kubeconfig');
    const content = {
      clusters: [{ name: 'lookup', cluster: { server: `http://127.0.0.1:${port}${prefix}` } }],
      contexts: [{ name: 'lookup', context: { cluster: 'lookup' } }],
      'current-context': 'lookup',
    };
    writeFileSync(kubeconfig, JSON.stringify(content), { mode: 0o600 });
    return await use(kubeconfig);
  } finally {
    server.close().closeAllConnections();
  }
}

/** A cluster that has the `installed` objects, and also serves the kinds of the `coming` ones. */
export function readerOf(
  installed: readonly KubernetesObject[],
  coming: readonly KubernetesObject[],
): ApiReader {
  const kinds = servedKinds([...installed, ...coming]);
  const answers = new Map<string, unknown>(discoveryOf(kinds));
  const lists = new Map<string, KubernetesObject[]>();
  for (const object of installed.map(asStored)) {
    const { apiVersion, kind } = object;
    const name = kinds.get(apiVersion)?.get(kind)?.name;
    const place = namespaceOf(object) && `/namespaces/${namespaceOf(object)}`;
    answers.set(`${rootOf(apiVersion)}${place}/${name}/${nameOf(object)}`, object);
    for (const path of new Set([place, ''].map((one) => `${rootOf(apiVersion)}${one}/${name}`))) {
      const items = lists.get(path) ?? [];
      items.push(object);
      lists.set(path, items);
      answers.set(path, { apiVersion, kind: `${kind}List`, metadata: {}, items });
    }
  }
  return (path) => Promise.resolve(answers.get(decodeURIComponent(path)));
}

function asStored(object: KubernetesObject): KubernetesObject {
  if (object.kind !== 'Secret') return object;
  const data = Object.fromEntries(valuesOf(object));
  return { ...object, data, stringData: undefined } as KubernetesObject;
}

const rootOf = (apiVersion: string) =>
  `/${apiVersion.includes('/') ? 'apis' : 'api'}/${apiVersion}`;

/** By API version and kind. */
type Kinds = Map<string, Map<string, { name: string; kind: string; namespaced: boolean }>>;

function servedKinds(objects: readonly KubernetesObject[]): Kinds {
  const kinds: Kinds = new Map();
  const add = (apiVersion: string, entry: { name: string; kind: string; namespaced: boolean }) => {
    const ofVersion = kinds.get(apiVersion) ?? new Map<string, typeof entry>();
    if (!ofVersion.has(entry.kind)) kinds.set(apiVersion, ofVersion.set(entry.kind, entry));
  };
  for (const known of [...builtinResources, ...otherResources]) {
    add(groupVersion(known), {
      name: known.resource,
      kind: known.kind,
      namespaced: known.namespaced,
    });
  }
  for (const object of objects) {
    const { apiVersion, kind } = object;
    add(apiVersion, {
      name: `${kind.toLowerCase()}s`,
      kind,
      namespaced: namespaceOf(object) !== '',
    });
  }
  return kinds;
}

function discoveryOf(kinds: Kinds): [path: string, answer: unknown][] {
  const groups = new Map<string, { groupVersion: string; version: string }[]>();
  for (const apiVersion of kinds.keys()) {
    const [name = '', version] = apiVersion.split('/');
    if (version)
      groups.set(name, [...(groups.get(name) ?? []), { groupVersion: apiVersion, version }]);
  }
  const [major, minor] = DEFAULT_VERSION.split('.');
  return [
    ['/version', { major, minor, gitVersion: `v${DEFAULT_VERSION}.0` }],
    ['/api', { versions: ['v1'] }],
    ['/apis', { groups: [...groups].map(([name, versions]) => ({ name, versions })) }],
    ...[...kinds].map(([apiVersion, entries]): [string, unknown] => [
      rootOf(apiVersion),
      {
        groupVersion: apiVersion,
        resources: [...entries.values()].map((entry) => ({ ...entry, verbs: ['get', 'list'] })),
      },
    ]),
  ];
}
