// Measures, in a pod, connections to a server by its own address and through a Service, in turns.
// Arguments: pairs of name and `address:port`. The results are the container's last output.
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';

const ROUNDS = 7;
const CONNECTIONS = 1000;
const MEBIBYTES = 512;
const targets = process.argv.slice(-4);

const open = (target) =>
  new Promise((resolve, reject) => {
    const [host, port] = target.split(':');
    const socket = connect({ host, port: Number(port) }, () => resolve(socket));
    socket.on('error', reject);
  });

/** A connection, a question, an answer, the end: microseconds. */
async function latency(target) {
  const startMs = performance.now();
  for (let count = 0; count < CONNECTIONS; count++) {
    const socket = await open(target);
    socket.write('hi');
    for await (const _answer of socket);
  }
  return ((performance.now() - startMs) / CONNECTIONS) * 1000;
}

/** Megabytes a second. */
async function throughput(target) {
  const socket = await open(target);
  const startMs = performance.now();
  socket.write(`get ${MEBIBYTES}`);
  let bytes = 0;
  for await (const chunk of socket) bytes += chunk.length;
  return bytes / 1000 / (performance.now() - startMs);
}

const median = (values) => values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)];
const figures = {};
for (let index = 0; index < targets.length; index += 2) {
  figures[targets[index]] = { latency: [], throughput: [] };
}
for (let round = 0; round <= ROUNDS; round++) {
  for (let index = 0; index < targets.length; index += 2) {
    const [name, target] = targets.slice(index);
    const taken = { latency: await latency(target), throughput: await throughput(target) };
    if (round === 0) continue; // warm
    for (const key of Object.keys(taken)) figures[name][key].push(taken[key]);
  }
}
for (const each of Object.values(figures)) {
  for (const key of Object.keys(each)) each[key] = median(each[key]);
}
writeFileSync('/dev/termination-log', JSON.stringify(figures));
