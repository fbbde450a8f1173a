// etcd and kube-apiserver from K8S_BIN on loopback, without controllers or nodes.
import { execFileSync, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { openSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { openCluster } from '../../dist/index.js';

const START_TIMEOUT_MS = 120_000;

export async function freePort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return port;
}

/** Starts a process whose output goes to `FOLDER/NAME.log`. It is killed when we exit. */
export function startLogged(folder, name, [program, ...words]) {
  const log = openSync(join(folder, `${name}.log`), 'a');
  const child = spawn(program, words, { stdio: ['ignore', log, log] });
  const kill = () => child.kill('SIGKILL');
  process.prependListener('exit', kill);
  child.on('exit', () => process.off('exit', kill));
  return { child };
}

export const kubernetesProgram = (name, flags) => [
  join(process.env.K8S_BIN, name),
  ...Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`),
];

/** Resolves once `check` returns something true. An error counts as "not yet". */
export async function until(what, check, timeoutMs = START_TIMEOUT_MS) {
  const signal = AbortSignal.timeout(timeoutMs);
  while (!(await check().catch(() => false))) {
    if (signal.aborted) throw new Error(`timed out waiting until ${what}`);
    await sleep(100);
  }
}

/** `kubeconfigFor(token)` writes a kubeconfig. `kubeconfig` is that of an administrator. */
export async function startApiServer(folder) {
  const [cert, key, tokens] = ['api.crt', 'api.key', 'tokens.csv'].map((one) => join(folder, one));
  const request =
    'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 ' +
    '-subj /CN=apiserver -addext subjectAltName=IP:127.0.0.1';
  execFileSync('openssl', [...request.split(' '), '-out', cert, '-keyout', key], {
    stdio: 'ignore',
  });
  const adminToken = randomUUID();
  writeFileSync(tokens, `${adminToken},admin,admin,system:masters\n`);
  const [etcdUrl, peerUrl] = [await freePort(), await freePort()].map(
    (one) => `http://127.0.0.1:${one}`,
  );
  const port = await freePort();
  const start = (name, flags) => startLogged(folder, name, kubernetesProgram(name, flags));
  const etcd = start('etcd', {
    'data-dir': join(folder, 'etcd'),
    'listen-client-urls': etcdUrl,
    'advertise-client-urls': etcdUrl,
    'listen-peer-urls': peerUrl,
    'unsafe-no-fsync': true,
  });
  const server = start('kube-apiserver', {
    'etcd-servers': etcdUrl,
    'bind-address': '127.0.0.1',
    'advertise-address': '127.0.0.1',
    'endpoint-reconciler-type': 'none',
    'secure-port': port,
    'tls-cert-file': cert,
    'tls-private-key-file': key,
    'token-auth-file': tokens,
    'authorization-mode': 'RBAC',
    'disable-admission-plugins': 'ServiceAccount',
    'service-account-issuer': 'https://kubernetes.default.svc',
    'service-account-key-file': cert,
    'service-account-signing-key-file': key,
    'service-cluster-ip-range': '10.0.0.0/24',
  });
  const kubeconfigFor = (token) => {
    const authority = { 'certificate-authority-data': readFileSync(cert).toString('base64') };
    const config = {
      apiVersion: 'v1',
      kind: 'Config',
      'current-context': 'bench',
      contexts: [{ name: 'bench', context: { cluster: 'bench', user: 'bench' } }],
      clusters: [{ name: 'bench', cluster: { server: `https://127.0.0.1:${port}`, ...authority } }],
      users: [{ name: 'bench', user: { token } }],
    };
    const path = join(folder, `kubeconfig-${randomUUID()}`);
    writeFileSync(path, JSON.stringify(config));
    return path;
  };
  const kubeconfig = kubeconfigFor(adminToken);
  const { client } = openCluster({ kubeconfig });
  const call = (method, path, body) => client.transport.request({ method, path, body });
  await until('the API server is ready', () => call('GET', '/readyz'));
  const stop = async () => {
    for (const { child } of [server, etcd]) {
      child.kill('SIGKILL');
      await once(child, 'exit');
    }
  };
  return { pid: server.child.pid, kubeconfig, kubeconfigFor, call, stop };
}
