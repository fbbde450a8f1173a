// The server's CPU time for Ingresses that are created one by one: it should grow with their
// number, and not with its square. Run by bench.mjs; alone: `node bench/ingresses.mjs`.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { ingresses, openCluster } from '../dist/index.js';
import { buildsToMeasure } from './support/against.mjs';
import { cpuSeconds, row } from './support/measures.mjs';

const [{ command }] = buildsToMeasure();
const ordinal = (...words) => execFileSync(process.execPath, [command, ...words]);

function ingressOf(name) {
  const backend = { service: { name: 'web', port: { number: 80 } } };
  const http = { paths: [{ path: '/', pathType: 'Prefix', backend }] };
  const spec = { rules: [{ host: `${name}.localhost`, http }] };
  const metadata = { namespace: 'default', name };
  return { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata, spec };
}

async function cpuSecondsFor(count) {
  const data = mkdtempSync(join(tmpdir(), 'ordinal-bench-'));
  const place = ['--data-dir', data];
  try {
    const ports = ['--port=0', '--http-port=0', '--https-port=0'];
    const ready = JSON.parse(ordinal('up', ...place, ...ports, '--detach', '--output=json'));
    const api = openCluster(ready).client.resource(ingresses);
    const before = cpuSeconds(ready.pid);
    for (let number = 0; number < count; number++) await api.create(ingressOf(`web-${number}`));
    const hasAddress = ({ status }) => status?.loadBalancer?.ingress?.length > 0;
    while (!(await api.list()).items.every(hasAddress)) await setTimeout(1000);
    return cpuSeconds(ready.pid) - before;
  } finally {
    ordinal('down', ...place, '--wipe');
    rmSync(data, { recursive: true, force: true });
  }
}

const few = await cpuSecondsFor(200);
const many = await cpuSecondsFor(2000);
row('2,000 Ingresses', `${many.toFixed(1)} s of CPU = ${(many / few).toFixed(1)} × that of 200`);
process.exit();
