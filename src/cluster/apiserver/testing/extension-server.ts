// An extension API server for tests of aggregation. It keeps `things` in memory and records who
// asked. It admits only clients with a certificate of the front proxy CA.
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { systemClock } from '../../../core/base/clock.ts';
import { issueServer, makeAuthority } from '../../../core/pki/certificate-authority.ts';

export interface ExtensionServer {
  readonly port: number;
  readonly caBundle: string;
  /** Headers of the requests for things so far. */
  readonly asked: readonly IncomingHttpHeaders[];
  readonly things: ReadonlyMap<string, object>;
  /** Cuts all connections, in the middle of any request. */
  cut(): void;
  stop(): Promise<void>;
}

const GROUP_VERSION = 'ext.example.com/v1';
const ROOT = `/apis/${GROUP_VERSION}`;
const THINGS = new RegExp(`^${ROOT}/namespaces/([^/]+)/things(?:/([^/]+))?$`);
const VERBS = ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'watch'];
const RESOURCES = {
  kind: 'APIResourceList',
  apiVersion: 'v1',
  groupVersion: GROUP_VERSION,
  resources: [
    { name: 'things', singularName: 'thing', namespaced: true, kind: 'Thing', verbs: VERBS },
    { name: 'things/status', singularName: '', namespaced: true, kind: 'Thing', verbs: ['get'] },
  ],
};
const OPENAPI = {
  paths: { [ROOT.slice(1)]: { serverRelativeURL: `/openapi/v3${ROOT}?hash=1` } },
};

type Thing = { metadata: { name: string; namespace: string } };

function send(reply: ServerResponse, code: number, value: object): void {
  reply.writeHead(code, { 'content-type': 'application/json' }).end(JSON.stringify(value));
}

/** The objects of the server, and the watchers of their changes. */
function keepThings() {
  const things = new Map<string, Thing>();
  const watchers = new Set<ServerResponse>();
  let revision = 1;

  const tell = (type: string, object: Thing) => {
    for (const watcher of watchers) watcher.write(`${JSON.stringify({ type, object })}\n`);
  };
  const remove = (id: string) => {
    const thing = things.get(id);
    if (things.delete(id) && thing) tell('DELETED', thing);
  };
  const serveThings = async (request: IncomingMessage, reply: ServerResponse, id: string) => {
    const [namespace = ''] = id.split('/');
    const all = [...things].filter(([other]) => namespace === '' || other.startsWith(id));
    switch (request.method) {
      case 'POST': {
        const given = JSON.parse(await text(request)) as Thing;
        const resourceVersion = String((revision += 1));
        const uid = `uid-${resourceVersion}`;
        const metadata = { ...given.metadata, namespace, uid, resourceVersion };
        const thing = { apiVersion: GROUP_VERSION, kind: 'Thing', ...given, metadata };
        things.set(`${namespace}/${metadata.name}`, thing);
        tell('ADDED', thing);
        return send(reply, 201, thing);
      }
      case 'DELETE':
        for (const [one] of all) remove(one);
        return send(reply, 200, { kind: 'Status', apiVersion: 'v1', status: 'Success' });
      default: {
        const [[, thing] = []] = all;
        if (!id.endsWith('/')) return send(reply, thing ? 200 : 404, thing ?? NOT_FOUND);
        const metadata = { resourceVersion: String(revision) };
        const items = all.map(([, one]) => one);
        return send(reply, 200, { apiVersion: GROUP_VERSION, kind: 'ThingList', metadata, items });
      }
    }
  };
  const watch = (reply: ServerResponse, resourceVersion: string | null) => {
    reply.writeHead(200, { 'content-type': 'application/json' }).flushHeaders();
    // This server keeps no history, so any older resourceVersion has expired.
    const isOld = Number(resourceVersion ?? revision) < revision;
    if (isOld) reply.end(`${JSON.stringify({ type: 'ERROR', object: EXPIRED })}\n`);
    else watchers.add(reply);
  };
  return { things, serveThings, watch };
}

/**
 * Starts the server with a certificate for the host names in `names`. `frontProxyCa` is in PEM
 * format.
 */
export async function startExtensionServer(
  names: readonly string[],
  frontProxyCa: string,
): Promise<ExtensionServer> {
  const nowMs = systemClock.now();
  const authority = makeAuthority(nowMs, 'extension-ca');
  const { certificate: cert, key } = issueServer(authority, { names, nowMs });
  const asked: IncomingHttpHeaders[] = [];
  const { things, serveThings, watch } = keepThings();

  const serve = async (request: IncomingMessage, reply: ServerResponse) => {
    const { pathname, searchParams } = new URL(request.url ?? '/', 'https://localhost');
    if (pathname === ROOT) return send(reply, 200, RESOURCES);
    if (pathname === '/openapi/v3') return send(reply, 200, OPENAPI);
    if (pathname === `/openapi/v3${ROOT}`) return send(reply, 200, { openapi: '3.0.0' });
    asked.push(request.headers);
    if (pathname === `${ROOT}/elsewhere`) {
      return void reply.writeHead(302, { location: 'https://192.0.2.1/' }).end();
    }
    if (searchParams.has('sendInitialEvents')) return send(reply, 422, INVALID);
    if (searchParams.get('watch') === 'true') {
      return watch(reply, searchParams.get('resourceVersion'));
    }
    const [, namespace = '', name = ''] = THINGS.exec(pathname) ?? [];
    return serveThings(request, reply, namespace === '' ? '/' : `${namespace}/${name}`);
  };

  const options = { cert, key, ca: frontProxyCa, requestCert: true, rejectUnauthorized: true };
  const server = createServer(options, (request, reply) => void serve(request, reply));
  server.on('upgrade', (request: IncomingMessage, socket, head: Buffer) => {
    asked.push(request.headers);
    socket.write(
      'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n',
    );
    socket.write(head);
    socket.pipe(socket);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    port: (server.address() as AddressInfo).port,
    caBundle: Buffer.from(authority.certificate).toString('base64'),
    asked,
    things,
    cut: () => server.closeAllConnections(),
    stop: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

const EXPIRED = {
  kind: 'Status',
  apiVersion: 'v1',
  status: 'Failure',
  reason: 'Expired',
  code: 410,
};
const INVALID = { kind: 'Status', apiVersion: 'v1', status: 'Failure', reason: 'Invalid' };
const NOT_FOUND = { kind: 'Status', apiVersion: 'v1', status: 'Failure', reason: 'NotFound' };
