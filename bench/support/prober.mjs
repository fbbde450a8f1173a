// Asks for something small again and again, in a thread of its own: what others must wait while
// memory.mjs keeps the server busy. Answers the first message with the longest time so far, in
// milliseconds.
import { parentPort, workerData } from 'node:worker_threads';
import { openConnection } from './raw-client.mjs';

const path = '/api/v1/namespaces/default/serviceaccounts/default';
const connection = await openConnection(workerData);
let longestMs = 0;
let isOver = false;
parentPort.once('message', () => (isOver = true));
await connection.send({ method: 'GET', path });
parentPort.postMessage('ready');
while (!isOver) {
  const startMs = performance.now();
  await connection.send({ method: 'GET', path });
  longestMs = Math.max(longestMs, performance.now() - startMs);
  await new Promise((resolve) => setTimeout(resolve, 5));
}
connection.close();
parentPort.postMessage(longestMs);
