import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { findConnection } from './api-connection.ts';
import { openCluster } from './open-cluster.ts';

const folder = mkdtempSync(join(tmpdir(), 'ordinal-connection-'));
afterAll(() => rmSync(folder, { recursive: true }));

function kubeconfig(name: string, server: string, user: object): string {
  const path = join(folder, name);
  const config = {
    'current-context': 'c',
    contexts: [{ name: 'c', context: { cluster: 'k', user: 'u' } }],
    clusters: [{ name: 'k', cluster: { server } }],
    users: [{ name: 'u', user }],
  };
  writeFileSync(path, JSON.stringify(config));
  return path;
}

/** The user of a managed cluster; its program runs `script`. */
const managed = (script: string) => ({
  exec: {
    apiVersion: 'client.authentication.k8s.io/v1',
    command: process.execPath,
    args: ['-e', script],
    env: [{ name: 'TOKEN', value: 'from-program' }],
    interactiveMode: 'IfAvailable',
  },
});

test('missing files in KUBECONFIG are skipped, and an exec credential plugin provides the token', async () => {
  const script = `console.log(JSON.stringify({
    ...JSON.parse(process.env.KUBERNETES_EXEC_INFO), status: { token: process.env.TOKEN } }))`;
  const path = kubeconfig('managed', 'https://managed:1', managed(script));
  const KUBECONFIG = [join(folder, 'absent'), path].join(delimiter);
  const { server, token } = findConnection(undefined, { KUBECONFIG });
  expect(server).toBe('https://managed:1');
  expect(await (token as () => Promise<string>)()).toBe('from-program');
});

test('a failing or missing credential plugin is reported, with its installHint', async () => {
  const failing = findConnection(kubeconfig('a', 'https://a:1', managed('process.exit(3)')), {});
  const ask = failing.token as () => Promise<string>;
  await expect(ask()).rejects.toThrow(/^the credential plugin .* exited with code 3/);
  const exec = { ...managed('').exec, command: 'no-such-login', installHint: 'Install the tool.' };
  const missing = findConnection(kubeconfig('b', 'https://b:1', { exec }), {});
  await expect((missing.token as () => Promise<string>)()).rejects.toMatchObject({
    message: 'the credential plugin no-such-login is not installed',
    action: 'Install the tool.',
  });
});

test('in a pod, the in-cluster configuration is used unless a kubeconfig is given, or a person has one at home', () => {
  vi.stubEnv('HOME', folder);
  onTestFinished(() => void vi.unstubAllEnvs());
  const pod = { KUBERNETES_SERVICE_HOST: '10.0.0.1', KUBERNETES_SERVICE_PORT: '443' };
  expect(() => findConnection(undefined, pod)).toThrow('/var/run/secrets/kubernetes.io');
  const path = kubeconfig('named', 'https://named:1', { token: 't' });
  expect(findConnection(path, pod).server).toBe('https://named:1');
  mkdirSync(join(folder, '.kube'));
  kubeconfig('.kube/config', 'https://home:1', { token: 't' });
  expect(findConnection(undefined, pod).server).toBe('https://home:1');
  expect(() => findConnection(undefined, pod, { isController: true })).toThrow('/var/run/secrets');
});

test('a request starts a failing login only once', async () => {
  const runs = join(folder, 'runs');
  const login = managed(`fs.appendFileSync(${JSON.stringify(runs)}, 'x'); process.exit(1)`);
  const { client } = openCluster({ kubeconfig: kubeconfig('c', 'https://127.0.0.1:1', login) });
  await expect(client.transport.request({ method: 'GET', path: '/' })).rejects.toThrow('plugin');
  expect(readFileSync(runs, 'utf8')).toBe('x');
});
