// The process that the benchmark of wear measures: one built controller, which answers questions.
import { readdirSync, readlinkSync } from 'node:fs';
import { createRequire } from 'node:module';
import { queryObjects } from 'node:v8';

const require = createRequire(import.meta.url);
const { name, kubeconfig, metricsAddress, podServer } = JSON.parse(process.argv[2]);
const Timeout = setTimeout(() => {}).constructor;
let controller;

if (name === 'ordinalset') {
  const options = [`--kubeconfig=${kubeconfig}`, `--metrics-address=${metricsAddress}`];
  process.argv.splice(2, 1, 'controller', '--kinds=ordinalset', '--log-level=silent', ...options);
  require('../../bin/ordinal.js');
} else {
  const { operators, createOperator, openCluster } = require('../../dist/operators.cjs');
  const definition = operators[name].define({ busyIntervalMs: 200 });
  await createOperator({
    ...definition,
    controllers: [(context) => (controller = definition.controllers[0](context))],
    client: openCluster({ kubeconfig }).client,
    connection: { server: podServer },
    metricsAddress,
    logLevel: 'silent',
  }).start();
}

function isSocket(descriptor) {
  try {
    return readlinkSync(`/proc/self/fd/${descriptor}`).startsWith('socket:');
  } catch {
    // The descriptor of the listing itself is closed.
    return false;
  }
}

function measure() {
  const timers = queryObjects(Timeout, { format: 'summary' }).filter((one) =>
    one.includes('_destroyed: false'),
  ).length;
  globalThis.gc();
  const sockets = readdirSync('/proc/self/fd').filter(isSocket).length;
  return { heapBytes: process.memoryUsage().heapUsed, timers, sockets };
}

let hurrying;
process.on('disconnect', () => process.exit());
// A message is `measure`, or the keys that an operator is to reconcile without a pause.
process.on('message', (message) => {
  clearInterval(hurrying);
  if (message === 'measure') process.send(measure());
  else if (message.length > 0) hurrying = setInterval(() => message.forEach(controller.enqueue), 2);
});
