import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { makeAuthority } from '../../core/pki/certificate-authority.ts';
import { Flags } from './flags.ts';
import { readServerFlags } from './server-flags.ts';
import { readEnvtestVariables } from './variables.ts';

const folder = mkdtempSync(join(tmpdir(), 'ordinal-flags-'));
afterAll(() => rmSync(folder, { recursive: true }));

function fileWith(name: string, content: string | object): string {
  const path = join(folder, name);
  writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content));
  return path;
}

async function read(...words: string[]) {
  const flags = new Flags([`--cert-dir=${folder}`, ...words]);
  const address = { host: '127.0.0.1', port: 6443 };
  const settings = await readServerFlags(flags, { address, variables: readEnvtestVariables({}) });
  return { ...settings, warnings: flags.warnings() };
}

const other = makeAuthority(Date.now(), 'other');

test('flags are accepted with "=" or a separate value, and repeated list flags are merged', async () => {
  const { admission, apiServer, warnings } = await read(
    '',
    '--authorization-mode',
    'Node,RBAC',
    '--allow-privileged',
    '--disable-admission-plugins=ServiceAccount',
    '--disable_admission_plugins=Priority, LimitRanger',
    '--service-cluster-ip-range=10.0.0.7/24',
    '--runtime-config=apps/v1=true,batch/v2alpha1=false',
    '--insecure-port=0',
  );
  expect(admission.plugins).toEqual({
    NodeRestriction: false,
    ServiceAccount: false,
    Priority: false,
    LimitRanger: false,
  });
  expect(apiServer).toMatchObject({
    authorizationModes: ['Node', 'RBAC'],
    allowsAnonymous: true,
    clusterIpRange: '10.0.0.0/24',
  });
  expect(warnings).toEqual([]);
});

test('without flags, all requests are authorized and anonymous authentication is disabled', async () => {
  const { apiServer } = await read();
  expect(apiServer).toMatchObject({ authorizationModes: ['AlwaysAllow'], allowsAnonymous: false });
  expect(apiServer.serving.certificate).toBe(readFileSync(join(folder, 'apiserver.crt'), 'utf8'));
});

test('a feature gate is accepted only if the emulated Kubernetes version has it', async () => {
  const gate = '--feature-gates=StatefulSetRecreateStrategy=true';
  expect((await read(gate)).featureGates).toEqual({});
  expect(await read(gate, '--emulated-version=1.37')).toMatchObject({
    featureGates: { StatefulSetRecreateStrategy: true },
    warnings: [],
  });
});

test('the admission configuration sets the defaults of Pod Security', async () => {
  fileWith('security', {
    kind: 'PodSecurityConfiguration',
    defaults: { enforce: 'baseline' },
    exemptions: { namespaces: ['free'], usernames: ['ann'], runtimeClasses: [] },
  });
  const plugins = [{ name: 'PodSecurity', path: 'security' }, { name: 'EventRateLimit' }];
  const path = fileWith('admission', { kind: 'AdmissionConfiguration', plugins });
  const { admission, warnings } = await read(`--admission-control-config-file=${path}`);
  expect(admission.podSecurity).toEqual({
    defaults: { 'pod-security.kubernetes.io/enforce': 'baseline' },
    exemptNamespaces: ['free'],
  });
  expect(warnings).toEqual([
    expect.stringContaining('exemptions.usernames'),
    expect.stringContaining('EventRateLimit'),
  ]);
});

test.each([
  '--profiling',
  '--allow-privileged=false',
  '--audit-log-path',
  '--authorization-mode=Webhook',
  '--emulated-version=1.30',
  '--enable-admission-plugins=EventRateLimit',
  '--feature-gates=AllAlpha=true',
  '--runtime-config=api/all=true',
  '--runtime-config=apps/v1=false',
  '--service-cluster-ip-range=fd00::/108',
  `--service-account-key-file=${fileWith('other.crt', other.certificate)}`,
])('the unsupported flag %s is ignored with a warning that names it', async (flag) => {
  expect((await read(flag)).warnings).toEqual([expect.stringContaining(`${flag} is ignored: `)]);
});

test.each([
  ['word', 'the argument "word" is not a flag'],
  ['--anonymous-auth=maybe', '--anonymous-auth must be true or false'],
  ['--authorization-mode=rbac', 'has the unknown mode "rbac"'],
  ['--feature-gates=ContainerStopSignals', 'must have the form Gate=true'],
  ['--service-cluster-ip-range=10.0.0.0', 'must list CIDRs'],
  ['--client-ca-file=/dev/zero', 'it is not a regular file'],
  [`--client-ca-file=${fileWith('text', 'text')}`, 'does not contain a certificate'],
  [`--token-auth-file=${fileWith('tokens', '\nsecret,ann')}`, 'a user and a uid in line 2'],
  [`--tls-cert-file=${folder}/other.crt`, 'needs --tls-private-key-file'],
  [
    `--tls-cert-file=${folder}/other.crt --tls-private-key-file=${fileWith('foreign.key', makeAuthority(0, 'foreign').key)}`,
    'does not belong to the certificate',
  ],
  ['--enable-admission-plugins=Priority --disable-admission-plugins=Priority', 'also disabled'],
])('invalid flags are rejected (%#)', async (words, message) => {
  await expect(read(...words.split(/ (?=--)/))).rejects.toThrow(message);
});

test('ORDINAL_NODES enables all controllers, unless ORDINAL_CONTROLLERS selects some', () => {
  expect(readEnvtestVariables({}).controllers).toBe('');
  expect(readEnvtestVariables({ ORDINAL_NODES: '2' })).toMatchObject({
    nodes: 2,
    controllers: '*',
  });
  const selected = readEnvtestVariables({ ORDINAL_NODES: '2', ORDINAL_CONTROLLERS: 'scheduler' });
  expect(selected.controllers).toBe('scheduler');
  expect(() => readEnvtestVariables({ ORDINAL_NODES: 'two' })).toThrow(
    'ORDINAL_NODES must be a whole',
  );
});
