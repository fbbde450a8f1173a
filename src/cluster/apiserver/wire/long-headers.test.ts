import { once } from 'node:events';
import { connect } from 'node:http2';
import { request } from 'node:https';
import { connect as connectTls } from 'node:tls';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createTestApi } from '../testing/test-api.ts';
import { startTestHttpsServer, type TestHttpsServer } from '../testing/test-https-server.ts';

let edge: TestHttpsServer;
beforeAll(async () => {
  edge = await startTestHttpsServer((await createTestApi()).handler);
});
afterAll(() => edge.server.stop());

function frame(type: number, { stream = 0, flags = 0 }, payload: readonly number[] = []): Buffer {
  const head = Buffer.alloc(9);
  head.writeUIntBE(payload.length, 0, 3);
  head.writeUInt8(type, 3);
  head.writeUInt8(flags, 4);
  head.writeUInt32BE(stream, 5);
  return Buffer.concat([head, Buffer.from(payload)]);
}

const HEADERS = 1;
const PREFACE = Buffer.concat([Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'), frame(4, {})]);
/** GET / */
const SHORT_REQUEST = frame(HEADERS, { stream: 1, flags: 5 }, [0x82, 0x84, 0x87, 0x41, 1, 0x78]);

/** A client of Go sends a path of 100,000 characters like this, and waits for an answer. */
function startOfLongRequest(stream: number): Buffer {
  // A literal for `:path`, then its length, of which 127 are in the first byte.
  const length = [0x7f, (99_873 & 0x7f) | 0x80, ((99_873 >> 7) & 0x7f) | 0x80, 99_873 >> 14];
  return frame(HEADERS, { stream }, [0x04, ...length, ...Buffer.alloc(1_000, 'x')]);
}

test.each([
  ['the first of its connection', []],
  ['one after another', [SHORT_REQUEST]],
])(
  'API-101: a request that is too long for HTTP/2 (%s) fails quickly, and succeeds over HTTP/1.1',
  async (_, before) => {
    const { port, certificates } = edge;
    const { ca, adminToken } = certificates;
    const headers = { authorization: `Bearer ${adminToken}` };
    const path = `/api/v1/pods?labelSelector=a+in+(${'long-name,'.repeat(12_000)}b)`;

    // A busy connection beside it lives on: much has come over it, too.
    const other = connect(`https://127.0.0.1:${port}`, { ca });
    const upload = other.request({ ':path': '/api/v1/namespaces', ':method': 'POST', ...headers });
    upload.end(Buffer.alloc(200_000, ' '));
    upload.resume();
    await once(upload, 'end');

    const long = connectTls({ host: '127.0.0.1', port, ca, ALPNProtocols: ['h2'] });
    long.on('error', () => {});
    await once(long, 'secureConnect');
    long.write(Buffer.concat([PREFACE, ...before]));
    await once(long, 'data'); // all that was asked before is answered, or nothing was
    long.resume();
    const startMs = performance.now();
    long.write(startOfLongRequest(1 + 2 * before.length));
    await once(long, 'close');
    expect(performance.now() - startMs).toBeLessThan(5_000); // Go's clients give up after 45 s
    const next = connectTls({ host: '127.0.0.1', port, ca, ALPNProtocols: ['h2', 'http/1.1'] });
    await once(next, 'secureConnect');
    expect(next.alpnProtocol).toBe('http/1.1');
    next.destroy();

    const options = { host: '127.0.0.1', port, path, headers, ca, agent: false };
    const code = await new Promise((resolve, reject) => {
      const again = request(options, (reply) => resolve(reply.resume().statusCode));
      again.on('error', reject).end();
    });
    expect(code).toBe(200);
    const ping = other.request({ ':path': '/livez', ...headers });
    const [reply] = (await once(ping, 'response')) as [Record<string, unknown>];
    expect(reply[':status']).toBe(200);
    ping.close();
    other.destroy();
  },
);
