// `ordinal envtest` and its programs, used as envtest uses them. No Go is needed.
import { spawn, spawnSync } from 'node:child_process';
import { createPublicKey, verify } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import {
  allowWithPatch,
  startWebhookServer,
} from '../../../src/cluster/apiserver/testing/webhook-server.ts';
import type { Pod, TokenRequest } from '../../../src/core/api/generated/types.ts';
import { describeUnless, noPods } from '../support/server.ts';
import { ordinalEnvtest, startEtcd, temporaryFolder } from './envtest-plane.ts';

const DEFAULT = '/api/v1/namespaces/default';
const WHO_AM_I = 'POST /apis/authentication.k8s.io/v1/selfsubjectreviews';
const RBAC = '/apis/rbac.authorization.k8s.io/v1/namespaces/default';
const named = (name: string) => ({ metadata: { name } });
const bearer = (token: string) => ({ headers: { authorization: `Bearer ${token}` } });
const container = { name: 'c', image: 'host', command: ['sh', '-c', 'exit 0'] };
const pod = { ...named('p'), spec: { restartPolicy: 'Never', containers: [container] } };

let assets: string;
beforeAll(() => {
  assets = mkdtempSync(join(tmpdir(), "ordinal's envtest "));
  expect(ordinalEnvtest(['--dir', assets]).stdout).toBe(`${assets}\n`);
});
afterAll(() => rmSync(assets, { recursive: true }));

describe('the command', () => {
  test("prints a different folder when a variable changes the server, which invalidates Go's test cache", () => {
    const XDG_CACHE_HOME = temporaryFolder();
    const [plain, again, other] = ['', '', 'namespace'].map(
      (ORDINAL_CONTROLLERS) => ordinalEnvtest([], { XDG_CACHE_HOME, ORDINAL_CONTROLLERS }).stdout,
    );
    expect(plain).toContain(`${XDG_CACHE_HOME}/ordinal/envtest/`);
    expect([again === plain, other === plain]).toEqual([true, false]);
    const cached = readdirSync(join(XDG_CACHE_HOME, 'ordinal'));
    expect(cached).toContainEqual(expect.stringMatching(/^envtest-api-server-/));
  });

  test('rejects a wrong variable, and does not replace other programs', () => {
    const folder = temporaryFolder();
    const wrong = ordinalEnvtest(['--dir', folder], { ORDINAL_CONTROLLERS: 'garbage' });
    expect(wrong).toMatchObject({ status: 1, stdout: '' });
    expect(wrong.stderr).toContain('there is no controller named "garbage"');
    writeFileSync(join(folder, 'kube-apiserver'), 'the real one');
    expect(ordinalEnvtest(['--dir', folder]).stderr).toContain('kube-apiserver is another program');
    expect(readFileSync(join(folder, 'kube-apiserver'), 'utf8')).toBe('the real one');
  });

  test("provides etcd and kube-apiserver programs that answer envtest's --help and --version calls", () => {
    const output = (name: string, flag: string) =>
      spawnSync(join(assets, name), [flag], { encoding: 'utf8' });
    const etcd = output('etcd', '--help');
    const apiServer = output('kube-apiserver', '--help');
    expect([etcd.status, apiServer.status]).toEqual([0, 0]);
    expect(etcd.stdout).toMatch(/^\s*--unsafe-no-fsync\b/m);
    expect(apiServer.stdout).not.toMatch(/^\s*--insecure-port\b/m);
    expect(output('kube-apiserver', '--version').stdout).toMatch(/^Kubernetes v1\.\d+\.0/);
  });

  test('provides a kubectl that runs the next kubectl on the PATH', () => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'kubectl'), '#!/bin/sh\necho "other $1"\n', { mode: 0o755 });
    const env = { PATH: `${assets}:${folder}:${process.env['PATH']}` };
    const { stdout } = spawnSync(join(assets, 'kubectl'), ['a b'], { env, encoding: 'utf8' });
    expect(stdout).toBe('other a b\n');
  });
});

test("with envtest's flags, kube-apiserver starts an API server without controllers", async () => {
  const { call, addUser, etcd, server, signer, startApiServer } = await startEtcd(assets);
  const apiServer = await startApiServer();
  expect((await call('GET /healthz', undefined, {})).code).toBe(200);
  expect(await call(`GET ${DEFAULT}/services/kubernetes`)).toMatchObject({
    body: { spec: { clusterIP: '10.0.0.1' } },
    warning: undefined,
  });
  expect((await call(`POST ${DEFAULT}/pods`, pod)).code).toBe(201);
  for (const path of [
    '/api/v1/serviceaccounts',
    '/apis/apiextensions.k8s.io/v1/customresourcedefinitions',
  ]) {
    expect((await call(`GET ${path}`)).body).toMatchObject({ items: [] });
  }

  const reader = addUser('reader', ['readers']);
  expect((await call(`GET ${DEFAULT}/pods`, undefined, reader)).code).toBe(403);
  const rules = [{ apiGroups: [''], resources: ['pods'], verbs: ['list'] }];
  await call(`POST ${RBAC}/roles`, { ...named('r'), rules });
  const subjects = [{ kind: 'Group', name: 'readers' }];
  const roleRef = { kind: 'Role', name: 'r' };
  await call(`POST ${RBAC}/rolebindings`, { ...named('r'), roleRef, subjects });
  expect((await call(`GET ${DEFAULT}/pods`, undefined, reader)).code).toBe(200);

  await call(`POST ${DEFAULT}/serviceaccounts`, named('robot'));
  const { body } = await call(`POST ${DEFAULT}/serviceaccounts/robot/token`, { spec: {} });
  const token = (body as TokenRequest).status?.token ?? '';
  const [head, claims = '', signature = ''] = token.split('.');
  expect(JSON.parse(Buffer.from(claims, 'base64url').toString())).toMatchObject({ iss: server });
  const key = { key: createPublicKey(signer.certificate), dsaEncoding: 'ieee-p1363' } as const;
  const signed = Buffer.from(`${head}.${claims}`);
  expect(verify('sha256', signed, key, Buffer.from(signature, 'base64url'))).toBe(true);
  expect((await call(WHO_AM_I, {}, bearer(token))).code).toBe(201);

  expect([await apiServer.stop(), await etcd.stop()]).toEqual([0, 0]);
  expect(apiServer.stderr() + etcd.stderr()).toBe('');
});

test('kube-apiserver calls webhooks, and honours or reports every other flag', async () => {
  const { call, folder, startApiServer } = await startEtcd(assets);
  writeFileSync(join(folder, 'tokens'), 'secret,ann,1,"a,b"\n');
  const policy = { apiVersion: 'audit.k8s.io/v1', kind: 'Policy', rules: [{ level: 'Metadata' }] };
  writeFileSync(join(folder, 'policy'), JSON.stringify(policy));
  const apiServer = await startApiServer([
    '--enable-admission-plugins=AlwaysPullImages',
    '--disable-admission-plugins=MutatingAdmissionPolicy,Priority',
    '--feature-gates=ContainerStopSignals=true,NoSuchGate=true',
    `--token-auth-file=${folder}/tokens`,
    `--audit-log-path=${folder}/audit`,
    `--audit-policy-file=${folder}/policy`,
    '--anonymous-auth=false',
    '--oidc-client-id=x',
  ]);
  const { warning } = await call(`GET ${DEFAULT}`);
  for (const flag of ['--feature-gates=NoSuchGate=true', '--oidc-client-id']) {
    expect(warning).toContain(`${flag} is ignored`);
    expect(apiServer.stderr()).toContain(`${flag} is ignored`);
  }
  expect((await call(`GET ${DEFAULT}`)).warning).toBeUndefined();
  expect((await call('GET /healthz', undefined, {})).code).toBe(401);
  expect((await call(WHO_AM_I, {}, bearer('secret'))).body).toMatchObject({
    status: { userInfo: { username: 'ann', groups: ['a', 'b', 'system:authenticated'] } },
  });

  const label = allowWithPatch({ op: 'add', path: '/metadata/labels', value: { seen: 'yes' } });
  const hook = await startWebhookServer(() => label);
  onTestFinished(() => hook.stop());
  const rules = [{ apiGroups: [''], apiVersions: ['v1'], resources: ['pods'], operations: ['*'] }];
  const webhook = { name: 'w.example.com', admissionReviewVersions: ['v1'], sideEffects: 'None' };
  await call('POST /apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations', {
    ...named('w'),
    webhooks: [{ ...webhook, rules, clientConfig: hook.clientConfig('//mutate') }],
  });
  const lifecycle = { stopSignal: 'SIGINT' };
  const containers = [{ ...container, image: 'app:1', lifecycle }];
  const spec = { os: { name: 'linux' }, priorityClassName: 'absent', containers };
  expect((await call(`POST ${DEFAULT}/pods`, { ...pod, spec })).body).toMatchObject({
    metadata: { labels: { seen: 'yes' } },
    spec: { containers: [{ imagePullPolicy: 'Always', lifecycle }] },
  });
  await apiServer.stop();
  expect(readFileSync(join(folder, 'audit'), 'utf8')).toContain('"username":"ann"');
});

test('each etcd has its own objects, which survive a restart of its API server', async () => {
  const [one, other] = await Promise.all([startEtcd(assets), startEtcd(assets)]);
  const [first] = await Promise.all([one.startApiServer(), other.startApiServer()]);
  const { body } = await one.call(`POST ${DEFAULT}/configmaps`, named('m'));
  expect((await other.call(`GET ${DEFAULT}/configmaps/m`)).code).toBe(404);

  const samePort = one.spawnApiServer();
  expect([await samePort.exited, samePort.stderr()]).toEqual([
    1,
    expect.stringContaining('[ORD_LISTEN]'),
  ]);
  await first.stop();
  await one.startApiServer();
  expect(await one.call(`GET ${DEFAULT}/configmaps/m`)).toMatchObject({ code: 200, body });
});

test('ORDINAL_CONTROLLERS adds garbage collection', async () => {
  const { call, startApiServer } = await startEtcd(assets);
  await startApiServer([], { ORDINAL_CONTROLLERS: 'garbage-collector' });
  const { uid } = ((await call(`POST ${DEFAULT}/pods`, pod)).body as Pod).metadata;
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Pod', name: 'p', uid }];
  const owned = { metadata: { name: 'm', ownerReferences } };
  expect((await call(`POST ${DEFAULT}/configmaps`, owned)).code).toBe(201);
  await call(`DELETE ${DEFAULT}/pods/p`);
  await expect.poll(async () => (await call(`GET ${DEFAULT}/configmaps/m`)).code).toBe(404);
});

describeUnless(noPods, 'ORDINAL_NODES', () => {
  test('makes kube-apiserver run pods, and no temporary files remain after it stops', async () => {
    const { call, folder, startApiServer } = await startEtcd(assets);
    const TMPDIR = join(folder, 'tmp');
    mkdirSync(TMPDIR);
    const apiServer = await startApiServer([], {
      ORDINAL_NODES: '1',
      ORDINAL_IMAGES: 'host',
      TMPDIR,
    });
    await call(`POST ${DEFAULT}/pods`, pod);
    const phase = async () => ((await call(`GET ${DEFAULT}/pods/p`)).body as Pod).status?.phase;
    await expect.poll(phase).toBe('Succeeded');
    expect(await apiServer.stop()).toBe(0);
    await expect(call('GET /healthz')).rejects.toThrow('ECONNREFUSED');
    expect(readdirSync(TMPDIR)).toEqual([]);
  });
});

test('a program stops when the test that started it is killed', async () => {
  const script = '"$0" --listen-client-urls=http://127.0.0.1:0 --name=x 2>&1 & wait';
  const parent = spawn('sh', ['-c', script, join(assets, 'etcd')]);
  // The warning shows that the program has started, and the end of its output that it has exited.
  parent.stdout.once('readable', () => parent.kill('SIGKILL'));
  expect(await text(parent.stdout)).toContain('--name is ignored');
});
