// What measures a connection, in a pod and beside it. Arguments: address and port of the server of
// egress.mjs, to which it also tells its figures, one JSON line.
import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { connect } from 'node:net';

const [name, port] = process.argv.slice(-2);
const { address: host } = await lookup(name); // once: it takes longer than a connection
const MEBIBYTES = 1024;
const CONNECTIONS = 4000;
const AT_ONCE = 16;
const FLOWS = 2000;

const open = () =>
  new Promise((resolve, reject) => {
    const socket = connect({ host, port: Number(port) }, () => resolve(socket));
    socket.on('error', reject);
  });

/** Bytes per second of a download; `word` tells the server what to do. */
async function download() {
  const socket = await open();
  const startMs = performance.now();
  socket.write(`get ${MEBIBYTES}\n`);
  let bytes = 0;
  for await (const chunk of socket) bytes += chunk.length;
  return (bytes / (performance.now() - startMs)) * 1000;
}

async function upload() {
  const socket = await open();
  const startMs = performance.now();
  socket.write(`put ${MEBIBYTES}\n`);
  const chunk = Buffer.alloc(1024 * 1024);
  for (let count = 0; count < MEBIBYTES; count++) {
    if (!socket.write(chunk)) await new Promise((resolve) => socket.once('drain', resolve));
  }
  const answered = new Promise((resolve) => socket.once('data', resolve));
  await answered;
  socket.destroy();
  return ((MEBIBYTES * 1024 * 1024) / (performance.now() - startMs)) * 1000;
}

/** A connection, a question, an answer, the end. */
async function short() {
  const socket = await open();
  const answered = new Promise((resolve) => socket.once('data', resolve));
  socket.write('hi\n');
  await answered;
  socket.end();
  await new Promise((resolve) => socket.once('close', resolve));
}

async function shortPerSecond(count, atOnce) {
  const startMs = performance.now();
  let left = count;
  const work = async () => {
    while (left-- > 0) await short();
  };
  await Promise.all(Array.from({ length: atOnce }, work));
  return (count / (performance.now() - startMs)) * 1000;
}

/** Each datagram from a socket of its own; how many were answered. */
async function flows() {
  let answered = 0;
  for (let count = 0; count < FLOWS; count++) {
    const socket = createSocket('udp4');
    const done = new Promise((resolve) => {
      socket.once('message', () => resolve(++answered));
      setTimeout(resolve, 1000).unref();
    });
    socket.send('hi', Number(port), host);
    await done;
    socket.close();
  }
  return answered / FLOWS;
}

await shortPerSecond(500, AT_ONCE); // warm
const figures = {
  download: await download(),
  upload: await upload(),
  latencyMs: 1000 / (await shortPerSecond(500, 1)),
  connections: await shortPerSecond(CONNECTIONS, AT_ONCE),
  flows: await flows(),
};
const report = await open();
report.end(`done ${JSON.stringify(figures)}\n`);
