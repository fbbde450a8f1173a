// What `Environment.Start()` of controller-runtime's envtest does, with the programs of
// `ordinal envtest` and with the real etcd and kube-apiserver in turns. It needs no Go.
// Usage: K8S_BIN=FOLDER node bench/envtest.mjs [--rounds 5]
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import * as http from 'node:http';
import * as https from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { median, residentMiB, row, stop } from './support/measures.mjs';
import { freePort } from './support/real-api-server.mjs';

const NAME = 'envtest: Environment.Start()';
/** envtest's own intervals for the health of a program and for the namespace `default`. */
const POLL_MS = { health: 100, namespace: 50 };
const START_TIMEOUT_MS = 60_000;

const { values: options } = parseArgs({ options: { rounds: { type: 'string', default: '5' } } });
const command = fileURLToPath(new URL('../bin/ordinal.js', import.meta.url));
const realAssets = process.env.K8S_BIN ?? '';
const folder = mkdtempSync(join(tmpdir(), 'ordinal-bench-'));

/** One self-signed P-256 certificate serves as the server's, the client's and the token signer. */
function createCertificate() {
  const cert = join(folder, 'apiserver.crt');
  const key = join(folder, 'apiserver.key');
  const words =
    'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 ' +
    '-subj /O=system:masters/CN=admin -addext subjectAltName=IP:127.0.0.1';
  execFileSync('openssl', [...words.split(' '), '-out', cert, '-keyout', key], { stdio: 'ignore' });
  return { cert: readFileSync(cert), key: readFileSync(key), ca: readFileSync(cert) };
}

function statusOf(url, requestOptions) {
  const { get } = url.startsWith('https:') ? https : http;
  return new Promise((resolve) => {
    const finish = (response) => response.resume().on('end', () => resolve(response.statusCode));
    get(url, requestOptions, finish).on('error', () => resolve(0));
  });
}

async function untilOk(url, { intervalMs, ...requestOptions }) {
  const signal = AbortSignal.timeout(START_TIMEOUT_MS);
  while ((await statusOf(url, { ...requestOptions, signal })) !== 200) {
    if (signal.aborted) throw new Error(`${url} did not answer with 200`);
    await sleep(intervalMs);
  }
}

function apiServerFlags({ etcdUrl, port }) {
  return {
    'allow-privileged': true,
    'authorization-mode': 'RBAC',
    'bind-address': '127.0.0.1',
    'cert-dir': folder,
    'client-ca-file': join(folder, 'apiserver.crt'),
    'disable-admission-plugins': 'ServiceAccount',
    'etcd-servers': etcdUrl,
    'secure-port': port,
    'service-account-issuer': `https://127.0.0.1:${port}/`,
    'service-account-key-file': join(folder, 'apiserver.crt'),
    'service-account-signing-key-file': join(folder, 'apiserver.key'),
    'service-cluster-ip-range': '10.0.0.0/24',
  };
}

async function measureStart(assets, tls) {
  const etcdPort = await freePort();
  const peerPort = await freePort();
  const port = await freePort();
  const etcdUrl = `http://127.0.0.1:${etcdPort}`;
  const server = `https://127.0.0.1:${port}`;
  const children = [];
  const start = (name, flags) => {
    const words = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
    children.unshift(spawn(join(assets, name), words, { stdio: 'ignore' }));
  };
  const helpOf = (name) => spawnSync(join(assets, name), ['--help']).output.join('');
  try {
    const startMs = performance.now();
    start('etcd', {
      'advertise-client-urls': etcdUrl,
      'data-dir': mkdtempSync(join(folder, 'etcd-')),
      'listen-client-urls': etcdUrl,
      'listen-peer-urls': `http://127.0.0.1:${peerPort}`,
      ...(helpOf('etcd').includes('--unsafe-no-fsync') && { 'unsafe-no-fsync': true }),
    });
    await untilOk(`${etcdUrl}/health`, { intervalMs: POLL_MS.health, agent: false });
    helpOf('kube-apiserver');
    start('kube-apiserver', apiServerFlags({ etcdUrl, port }));
    await untilOk(`${server}/healthz`, { intervalMs: POLL_MS.health, agent: false, ca: tls.ca });
    const agent = new https.Agent({ ...tls, keepAlive: true });
    const accept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';
    const asAdmin = { intervalMs: POLL_MS.namespace, agent };
    for (const path of ['/api', '/apis']) {
      await untilOk(server + path, { ...asAdmin, headers: { accept } });
    }
    await untilOk(`${server}/api/v1/namespaces/default`, asAdmin);
    const elapsedMs = performance.now() - startMs;
    agent.destroy();
    return { elapsedMs, mebibytes: children.reduce((sum, { pid }) => sum + residentMiB(pid), 0) };
  } finally {
    for (const child of children) if (child.exitCode === null) await stop({ child });
  }
}

async function compare() {
  // A new CI machine has no compiled code in Ordinal's cache, and the command puts it there.
  process.env.XDG_CACHE_HOME = join(folder, 'cache');
  const startMs = performance.now();
  const ownAssets = execFileSync(process.execPath, [command, 'envtest']).toString().trim();
  const commandMs = performance.now() - startMs;
  const tls = createCertificate();
  const own = [];
  const real = [];
  for (let round = 0; round < Number(options.rounds); round++) {
    real.push(await measureStart(realAssets, tls));
    own.push(await measureStart(ownAssets, tls));
  }
  const medians = (field) => [own, real].map((all) => median(all.map((one) => one[field])));
  const [ownMs, realMs] = medians('elapsedMs');
  const against = (ms) =>
    `${(realMs / ms).toFixed(1)} × as fast as the real programs ` +
    `(${ms.toFixed(0)} against ${realMs.toFixed(0)} ms)`;
  row(NAME, against(ownMs));
  row(`${NAME}, first on a machine`, against(own[0].elapsedMs));
  row('envtest: the first `ordinal envtest` on a machine', `${commandMs.toFixed(0)} ms`);
  const [ownMiB, realMiB] = medians('mebibytes').map((value) => value.toFixed(0));
  row('envtest: resident memory of both programs', `${ownMiB} against ${realMiB} MiB`);
}

try {
  const hasReal = ['etcd', 'kube-apiserver'].every((name) => existsSync(join(realAssets, name)));
  if (realAssets === '' || !hasReal) {
    row(NAME, 'skipped: K8S_BIN does not name a folder with etcd and kube-apiserver');
  } else if (spawnSync('openssl', ['version']).status !== 0) {
    row(NAME, 'skipped: openssl is not installed');
  } else await compare();
} finally {
  rmSync(folder, { recursive: true, force: true });
}
