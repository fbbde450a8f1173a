// HTTP/1.1 over TLS as plain as can be, so that the load generator measures the server and not
// itself: one request at a time on a connection that stays, replies of JSON.
import { once } from 'node:events';
import { connect } from 'node:tls';

const HEAD_END = Buffer.from('\r\n\r\n');
const LENGTH = /\r\ncontent-length: (\d+)/i;
/** JSON has no such line ends inside. */
const LAST_CHUNK = '0\r\n\r\n';

/** The reply that begins with these bytes, once its head is whole. */
function readHead(bytes) {
  const end = bytes.indexOf(HEAD_END);
  if (end < 0) return undefined;
  const text = bytes.latin1Slice(0, end);
  const status = Number(text.slice(9, 12));
  const length = Number(LENGTH.exec(text)?.[1] ?? 0);
  const isChunked = /\r\ntransfer-encoding: chunked/i.test(text);
  return {
    status,
    length,
    isChunked,
    arrived: 0,
    end: '',
    body: bytes.subarray(end + HEAD_END.length),
  };
}

/** Takes more of its body; true when that was all. */
function isComplete(reply, bytes) {
  if (!reply.isChunked) return (reply.arrived += bytes.length) >= reply.length;
  const last = bytes.subarray(-LAST_CHUNK.length).toString('latin1');
  reply.end = (reply.end + last).slice(-LAST_CHUNK.length);
  return reply.end === LAST_CHUNK;
}

/** Of a target, for Node's clients. */
export const tlsOf = ({ ca, cert, key, servername, rejectUnauthorized = true }) => ({
  ca,
  cert,
  key,
  rejectUnauthorized,
  ...(servername && { servername }),
});
export const headersOf = ({ token }) => (token ? { authorization: `Bearer ${token}` } : {});

/**
 * Opens a connection; `send({ method, path, type, body })` resolves with the status of the reply.
 * Bodies are JSON unless `type` says otherwise.
 */
export async function openConnection(target) {
  const { host, hostname, port, pathname } = new URL(target.server);
  const prefix = pathname.replace(/\/$/, '');
  const address = { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || 443) };
  const socket = connect({ ...address, ...tlsOf(target), ALPNProtocols: ['http/1.1'] });
  await once(socket, 'secureConnect');
  socket.setNoDelay(true);
  const fixed = Object.entries({ host, accept: 'application/json', ...headersOf(target) })
    .map(([name, value]) => `${name}: ${value}\r\n`)
    .join('');
  let waiting;
  let reply;
  let head = Buffer.alloc(0);
  const fail = (error) => waiting?.reject(error ?? new Error('the server hung up'));
  socket.on('error', fail);
  socket.on('close', () => fail());
  socket.on('data', (chunk) => {
    let body = chunk;
    if (!reply) {
      head = head.length === 0 ? chunk : Buffer.concat([head, chunk]);
      reply = readHead(head);
      if (!reply) return;
      head = Buffer.alloc(0);
      ({ body } = reply);
    }
    if (!isComplete(reply, body)) return;
    const { status } = reply;
    const { resolve } = waiting;
    reply = undefined;
    resolve(status);
  });
  return {
    send({ method, path, type = 'application/json', body }) {
      const length = () => `Content-Length: ${Buffer.byteLength(body)}\r\n`;
      const more = body === undefined ? '' : `Content-Type: ${type}\r\n${length()}`;
      return new Promise((resolve, reject) => {
        if (socket.destroyed) return reject(new Error('the server has hung up'));
        waiting = { resolve, reject };
        socket.write(`${method} ${prefix}${path} HTTP/1.1\r\n${fixed}${more}\r\n${body ?? ''}`);
      });
    },
    close: () => socket.destroy(),
  };
}
