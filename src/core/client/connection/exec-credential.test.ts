import { expect, test } from 'vitest';
import { ManualClock } from '../../base/manual-clock.ts';
import { readExecConfig } from './exec-config.ts';
import { execCredentials, type CredentialProgram } from './exec-credential.ts';

const V1 = 'client.authentication.k8s.io/v1';
const surroundings = { folder: '/home/me/.kube', cluster: { server: 'https://h:1' }, ca: 'Q0E=' };

function setUp(answer: (count: number) => object, apiVersion = V1) {
  const clock = new ManualClock();
  const programs: CredentialProgram[] = [];
  const run = async (program: CredentialProgram) => {
    programs.push(program);
    const status = answer(programs.length);
    return JSON.stringify({ apiVersion, kind: 'ExecCredential', status });
  };
  const exec = { apiVersion, command: 'gke-gcloud-auth-plugin', provideClusterInfo: true };
  const credentials = execCredentials(readExecConfig(exec, surroundings), { run, clock });
  return { clock, programs, credentials };
}

test.each([V1, `${V1}beta1`])('%s: a token is kept until it expires', async (apiVersion) => {
  const { clock, programs, credentials } = setUp((count) => {
    const expirationTimestamp = new Date(clock.now() + 60_000).toISOString();
    return { token: `t${count}`, expirationTimestamp };
  }, apiVersion);
  const { token, identity } = credentials;
  const ask = token as () => Promise<string>;
  expect(await Promise.all([ask(), ask(), identity()])).toEqual(['t1', 't1', undefined]);
  clock.advance(59_000);
  expect(await ask()).toBe('t1');
  clock.advance(1_000);
  expect(await ask()).toBe('t2');
  const info = JSON.parse(programs[0]?.env['KUBERNETES_EXEC_INFO'] ?? '');
  expect(info).toEqual({
    apiVersion,
    kind: 'ExecCredential',
    spec: {
      interactive: false,
      cluster: { server: 'https://h:1', 'certificate-authority-data': 'Q0E=' },
    },
  });
});

test('concurrently refused requests renew the credential only once', async () => {
  const { clock, programs, credentials } = setUp((count) => ({ token: `t${count}` }));
  const ask = credentials.token as () => Promise<string>;
  await ask();
  const startMs = clock.now();
  clock.advance(10);
  credentials.refused(startMs);
  expect(await ask()).toBe('t2');
  credentials.refused(startMs);
  expect(await ask()).toBe('t2');
  expect(programs).toHaveLength(2);
});

test('a credential plugin can return a client certificate and key', async () => {
  const { credentials } = setUp(() => ({ clientCertificateData: 'C', clientKeyData: 'K' }));
  expect(await credentials.identity()).toEqual({ cert: 'C', key: 'K' });
});

test.each([
  [{}, 'has neither a token nor a certificate'],
  [{ clientKeyData: 'geheim' }, 'has only one of the client certificate and the client key'],
  [{ token: 'geheim', expirationTimestamp: 'soon' }, 'has an invalid expirationTimestamp'],
])('an unusable plugin response is reported without its values: %j', async (status, message) => {
  const { credentials } = setUp(() => status);
  const error = await credentials.identity().catch((reason: unknown) => reason);
  expect(error).toMatchObject({ code: 'ORD_CREDENTIALS' });
  expect(String(error)).toContain(message);
  expect(String(error)).not.toContain('geheim');
});

test.each([
  [{ command: 'x' }, 'has an unsupported apiVersion'],
  [{ apiVersion: V1 }, 'does not specify a command'],
  [{ apiVersion: V1, command: 'x', interactiveMode: 'Always' }, 'requires a terminal'],
])(
  'a configuration that cannot work is reported when the kubeconfig is read: %j',
  (exec, message) => {
    expect(() => readExecConfig(exec, surroundings)).toThrow(message);
  },
);

test('a relative command path is resolved against the directory of the kubeconfig', () => {
  const read = (command: string) =>
    readExecConfig({ apiVersion: V1, command }, surroundings).command;
  expect(['./bin/login', '/opt/login', 'login'].map(read)).toEqual([
    '/home/me/.kube/bin/login',
    '/opt/login',
    'login',
  ]);
});

test.each([
  [undefined, true, true],
  ['Always', true, true],
  ['Never', true, false],
  ['IfAvailable', false, false],
])(
  'with interactiveMode %s and a terminal: %s, the plugin may ask: %s',
  (mode, hasTerminal, mayAsk) => {
    const exec = { apiVersion: V1, command: 'login', ...(mode && { interactiveMode: mode }) };
    const { isInteractive, env } = readExecConfig(exec, { ...surroundings, hasTerminal });
    expect([isInteractive, JSON.parse(env['KUBERNETES_EXEC_INFO']!).spec.interactive]).toEqual([
      mayAsk,
      mayAsk,
    ]);
  },
);
