// Simulates the internet for the tests of egress, in a network namespace that the test has made:
// the addresses are those of documentation. Prints a line when it is ready.
import { createSocket } from 'node:dgram';
import { createServer as createWebServer } from 'node:http';
import { createServer } from 'node:net';
import { decode, encode } from 'dns-packet';

const WEB = '198.51.100.7';
const RESOLVERS = ['198.51.100.53', '203.0.113.53'];
const METADATA = '169.254.169.254';
const TRUNCATED = 1 << 9;
const RCODE = { NXDOMAIN: 3, REFUSED: 5 };

/** Says who is asking, so that tests see what a pod looks like from outside. */
const web = createWebServer(({ headers, socket }, response) => {
  response.end(`${headers.host} for ${socket.remoteAddress}\n`);
});
await listen(web, 80, WEB);
await listen(
  createWebServer((_request, response) => response.end('secret\n')),
  80,
  METADATA,
);
await listen(
  createServer({ allowHalfOpen: true }, (socket) => socket.on('error', () => {}).pipe(socket)),
  7,
  WEB,
);
const echo = createSocket('udp4');
echo.on('message', (message, from) => echo.send(message, from.port, from.address));
await bind(echo, 7, WEB);
for (const address of RESOLVERS) await serveNames(address);
console.log('ready');

/** The first resolver refuses a name, the second knows one more. */
function answer(message, { isFirst, byTcp }) {
  const { id, questions } = decode(message);
  const [{ name, type }] = questions;
  const reply = (rcode, answers = [], flags = 0) =>
    encode({ type: 'response', id, flags: rcode | flags, questions, answers });
  if (name === 'refused.test' && isFirst) return reply(RCODE.REFUSED);
  if (name === 'no-ipv6.test' && type === 'AAAA') return undefined;
  const isKnown = /^(web|refused|no-ipv6|long)\.test$/.test(name);
  if (!isKnown && (name !== 'elsewhere.test' || isFirst)) return reply(RCODE.NXDOMAIN);
  if (name === 'long.test' && type === 'TXT') {
    const texts = Array.from({ length: 40 }, (_, at) => `${at}`.padEnd(100, '.'));
    const answers = texts.map((data) => ({ name, type, ttl: 60, data }));
    return byTcp ? reply(0, answers) : reply(0, [], TRUNCATED);
  }
  return reply(0, type === 'A' ? [{ name, type, ttl: 60, data: WEB }] : []);
}

async function serveNames(address) {
  const isFirst = address === RESOLVERS[0];
  const socket = createSocket('udp4');
  socket.on('message', (message, from) => {
    const reply = answer(message, { isFirst, byTcp: false });
    if (reply) socket.send(reply, from.port, from.address);
  });
  await bind(socket, 53, address);
  const server = createServer((connection) => {
    connection.on('error', () => {});
    connection.on('data', (data) => {
      const reply = answer(data.subarray(2), { isFirst, byTcp: true });
      if (!reply) return;
      const length = Buffer.alloc(2);
      length.writeUInt16BE(reply.length);
      connection.write(Buffer.concat([length, reply]));
    });
  });
  await listen(server, 53, address);
}

function listen(server, port, host) {
  return new Promise((resolve) => server.listen({ port, host }, resolve));
}

function bind(socket, port, address) {
  return new Promise((resolve) => socket.bind(port, address, resolve));
}
