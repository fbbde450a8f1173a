import { connect, constants, type ClientHttp2Stream } from 'node:http2';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { configMaps } from '../../../core/api/resources.ts';
import { asSynthesizedObject, type ApiRequest, type ApiWatchSink } from '../api-request.ts';
import { startTestHttpsServer, type TestHttpsServer } from '../testing/test-https-server.ts';

const MAPS = '/api/v1/namespaces/ns/configmaps';
const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a', namespace: 'ns' } };
const requests: ApiRequest[] = [];
const sinks: ApiWatchSink[] = [];
let edge: TestHttpsServer;

beforeAll(async () => {
  edge = await startTestHttpsServer(async (request) => {
    requests.push(request);
    const open = (sink: ApiWatchSink) => {
      sinks.push(sink);
      sink.events([{ type: 'ADDED', stored: asSynthesizedObject(object) }]);
      return { stop: () => {} };
    };
    return { kind: 'watch', resource: configMaps, open };
  });
});
afterAll(() => edge.server.stop());

function openSession() {
  const { certificates, port } = edge;
  const session = connect(`https://127.0.0.1:${port}`, {
    ca: certificates.ca,
    maxSendHeaderBlockLength: 1024 * 1024,
  });
  const watch = (headers: Record<string, string | string[]> = {}): ClientHttp2Stream => {
    const authorization = `Bearer ${certificates.adminToken}`;
    return session.request({ ':path': `${MAPS}?watch=true`, authorization, ...headers });
  };
  return { session, watch };
}

const firstData = (stream: ClientHttp2Stream): Promise<string> =>
  new Promise((resolve, reject) => {
    stream.once('data', (data: Buffer) => resolve(data.toString()));
    stream.once('error', reject);
  });

async function cancelled(stream: ClientHttp2Stream): Promise<void> {
  await firstData(stream);
  await new Promise<void>((resolve) => {
    stream.once('close', resolve);
    stream.close(constants.NGHTTP2_CANCEL);
  });
}

test('API-101: a watch stays open while thousands of other requests on its connection are cancelled', async () => {
  const first = openSession();
  const lasting = first.watch();
  await firstData(lasting);
  const [sink] = sinks;
  const moves: number[] = [];
  let { session, watch } = first;
  for (let count = 0; count < 2_000; count += 50) {
    // Those that come too late are refused, so that clients send them again.
    const late = /REFUSED_STREAM/;
    const all = Array.from({ length: 50 }, () => cancelled(watch()));
    for (const result of await Promise.allSettled(all)) {
      if (result.status === 'rejected') expect(String(result.reason)).toMatch(late);
    }
    if (!session.closed) continue;
    moves.push(count);
    ({ session, watch } = openSession());
  }
  // The client was asked to open new connections, and the first one's watch still works.
  expect(moves.length).toBeGreaterThanOrEqual(1);
  sink?.events([{ type: 'DELETED', stored: asSynthesizedObject(object) }]);
  expect(await firstData(lasting)).toContain('DELETED');
  session.destroy();
  first.session.destroy();
}, 60_000);

test('API-1105: a user with 3,000 groups can be impersonated over HTTP/2', async () => {
  const { session, watch } = openSession();
  const groups = Array.from({ length: 3_000 }, (_, index) => `group-${index}`);
  await firstData(watch({ 'impersonate-user': 'jane', 'impersonate-group': groups }));
  expect(requests.at(-1)?.user.groups).toEqual(expect.arrayContaining(groups));
  session.destroy();
});
