// A read-only API server on the loopback address, from which Helm's `lookup` gets the objects of an
// installed application. This is how a chart is rendered as an upgrade without a cluster.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { isJsonObject } from '../../../core/api/meta/object.ts';

/**
 * Answers a GET request for a path of the API. Undefined: there is no such object. With
 * `isAggregated`, the client also understands an APIGroupDiscoveryList.
 */
export type ApiReader = (path: string, accepts?: { isAggregated: boolean }) => Promise<unknown>;

const AGGREGATED = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';
const typeOf = (body: unknown) =>
  isJsonObject(body) && body['kind'] === 'APIGroupDiscoveryList' ? AGGREGATED : 'application/json';

const NOT_FOUND = { apiVersion: 'v1', kind: 'Status', status: 'Failure', reason: 'NotFound' };

interface LookupServer {
  /** A new folder, which has the kubeconfig file. */
  readonly folder: string;
  readonly kubeconfig: string;
  /** The User-Agent of the last request. */
  userAgent(): string;
}

/** The server runs until `use` is done. */
export async function withLookupServer<T>(
  { read, folder }: { read: ApiReader; folder: string },
  use: (server: LookupServer) => Promise<T>,
): Promise<T> {
  // The server exposes Secrets, but helm sends no bearer token without TLS. A random path prefix
  // therefore serves as the token.
  const prefix = `/${randomUUID()}`;
  let userAgent = '';
  const server = createServer(({ method, url = '', headers }, response) => {
    userAgent = headers['user-agent'] ?? '';
    const send = (code: number, body: unknown) =>
      response.writeHead(code, { 'content-type': typeOf(body) }).end(JSON.stringify(body));
    const [path = ''] = url.slice(prefix.length).split('?');
    const isAggregated = headers.accept?.includes(AGGREGATED) === true;
    const isAllowed = method === 'GET' && url.startsWith(`${prefix}/`);
    const answer = isAllowed ? read(path, { isAggregated }) : undefined;
    Promise.resolve(answer).then(
      (body) => (body === undefined ? send(404, { ...NOT_FOUND, code: 404 }) : send(200, body)),
      (error: unknown) => send(500, { ...NOT_FOUND, reason: '', message: String(error) }),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  try {
    const { port } = server.address() as AddressInfo;
    const own = mkdtempSync(join(folder, 'lookup-'));
    const kubeconfig = join(own, 'kubeconfig');
    const content = {
      clusters: [{ name: 'lookup', cluster: { server: `http://127.0.0.1:${port}${prefix}` } }],
      contexts: [{ name: 'lookup', context: { cluster: 'lookup' } }],
      'current-context': 'lookup',
    };
    writeFileSync(kubeconfig, JSON.stringify(content), { mode: 0o600 });
    return await use({ folder: own, kubeconfig, userAgent: () => userAgent });
  } finally {
    server.close().closeAllConnections();
  }
}
