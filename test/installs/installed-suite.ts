// Uses the libraries of the package that npm has installed in INSTALLED_PACKAGE. Most of them are
// only in its bundles. scripts/check-installs.sh runs this.
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { startS3Server, type S3Server } from '../../src/tools/backup/testing/s3-server.ts';
import { startStsServer, type StsServer } from '../../src/tools/backup/testing/sts-server.ts';
import {
  driverOf,
  WORKLOAD_NAMES,
  type DriverName,
} from '../../src/tools/catalog/plan/workload-names.ts';
import { runCommand } from '../e2e/support/kubectl.ts';
import { at } from '../support/source-files.ts';
import { startAgent } from '../third-party/drivers/agent.ts';
import { expectLightInstall } from './install-size.ts';

const installed = realpathSync(process.env['INSTALLED_PACKAGE'] ?? 'INSTALLED_PACKAGE is not set');
const home = mkdtempSync(join(tmpdir(), 'ordinal-installed-'));
afterAll(() => rmSync(home, { recursive: true, force: true }));

/** The program gets none of our variables, so it finds neither our packages nor anybody's keys. */
async function run(argv: readonly string[], variables: object = {}, cwd = installed) {
  const own = Object.entries({ PATH: process.env['PATH'], HOME: home, ...variables });
  const env = ['env', '-i', ...own.map(([name, value]) => `${name}=${value}`)];
  const { code, stdout, stderr } = await runCommand([...env, process.execPath, ...argv], { cwd });
  expect(code, `${argv.join(' ')}\n${stdout}${stderr}`).toBe(0);
  return stdout;
}
const ordinal = (words: readonly string[], variables?: object) =>
  run([join(installed, 'bin/ordinal.js'), ...words], variables, home);

test('the installed package stays within its size limit, and can resolve no other packages', () => {
  expectLightInstall(dirname(installed));
  for (let folder = dirname(dirname(installed)); folder !== '/';) {
    folder = dirname(folder);
    expect(existsSync(join(folder, 'node_modules')), folder).toBe(false);
  }
});

test('the SQLite module loads in the installed package and runs a query', async () => {
  const query = "new (require('node-sqlite3-wasm').Database)().get('SELECT 6 * 7 AS n').n";
  expect(await run(['--print', query])).toBe('42\n');
});

describe('an encrypted backup in S3 is restored', () => {
  const ROLE = 'arn:aws:iam::123456789012:role/backup';
  const IDENTITY = at('src/tools/backup/testing/released-formats.key');
  const RECIPIENT = 'age1rs3czhuzpyk937eguu5tj2sstad8aag2d77354m28yz6cjahh38slqqcp8';
  let s3: S3Server;
  let sts: StsServer;

  const withSecrets = (code: string) => {
    const program = `
      import { openCluster, secrets } from 'ordinalset';
      const api = openCluster().client.resource(secrets);
      const key = { namespace: 'default', name: 'db' };
      ${code};
      process.exit();`;
    return run(['--input-type=module', '--eval', program]);
  };

  beforeAll(async () => {
    s3 = await startS3Server('bucket');
    sts = await startStsServer(s3);
    mkdirSync(join(home, '.aws'));
    const keys = `aws_access_key_id = me\naws_secret_access_key = ${s3.environment['AWS_SECRET_ACCESS_KEY']}`;
    const role = `role_arn = ${ROLE}\nsource_profile = keys`;
    writeFileSync(join(home, '.aws/config'), `[profile keys]\n${keys}\n[profile role]\n${role}\n`);
    writeFileSync(join(home, 'token'), 'jwt');
    await ordinal(['up', '--detach', '--nodes', '0', '--port', '0']);
    await withSecrets("await api.create({ metadata: key, data: { password: btoa('a secret') } })");
  });
  afterAll(async () => {
    await Promise.all([s3.stop(), sts.stop()]);
    await ordinal(['down', '--now', '--wipe']);
  });

  const token = { AWS_ROLE_ARN: ROLE, AWS_WEB_IDENTITY_TOKEN_FILE: join(home, 'token') };
  test.each([
    ['keys', () => s3.environment, []],
    ['a profile with keys', () => ({ AWS_PROFILE: 'keys' }), []],
    ['a profile with a role', () => ({ AWS_PROFILE: 'role' }), ['AssumeRole']],
    ['a web identity', () => token, ['AssumeRoleWithWebIdentity']],
  ])('with %s', async (_title, credentials, actions) => {
    s3.objects.clear();
    const variables = { ...sts.environment, ...credentials() };
    await ordinal(['backup', 's3://bucket/all', '--recipient', RECIPIENT], variables);
    const stored = [...s3.objects.values()].map(({ content }) => content.toString('latin1'));
    expect(stored.join('')).toContain('age-encryption.org/v1');
    await withSecrets('await api.delete(key)');
    await ordinal(['restore', 's3://bucket/all', '--identity', IDENTITY], variables);
    const read = 'console.log(atob((await api.get(key)).data.password))';
    expect(await withSecrets(read)).toBe('a secret\n');
    const asked = sts.requests.splice(0).map((query) => query.get('Action'));
    expect([...new Set(asked)]).toEqual(actions);
  });
});

/** Protocol 10, a version, a connection ID, a salt, and the capabilities of MySQL 4.1. */
const MYSQL_GREETING = `\x0a8.0.0\0\x01\0\0\0saltsalt\0\x00\x82\x21\x02\0\0\0\x15${'\0'.repeat(10)}saltsaltsalt\0`;

/** What a client sends first, and what the server must have said before that. */
const OPENINGS: Record<DriverName, { sent: string; greeting?: string }> = {
  postgres: { sent: 'user\0ann\0' },
  mysql: {
    greeting: `${String.fromCharCode(MYSQL_GREETING.length)}\0\0\0${MYSQL_GREETING}`,
    sent: 'ann\0',
  },
  redis: { sent: '$3\r\nann\r\n' },
  mongodb: { sent: 'admin.$cmd' },
  etcd: { sent: 'PRI * HTTP/2.0' },
  s3: { sent: 'AWS4-HMAC-SHA256 Credential=ann/' },
  elasticsearch: { sent: `Basic ${btoa('ann:word')}` },
  kafka: { sent: '\0\x12\0' },
  rabbitmq: { sent: 'AMQP\0\0\x09\x01' },
  nats: { greeting: 'INFO {"version":"2.11.0"}\r\n', sent: 'CONNECT {' },
  zookeeper: { sent: '\0\0\0\x2c\0\0\0\0' },
  http: { sent: `Basic ${btoa('ann:word')}` },
};

test.each([...new Set(WORKLOAD_NAMES.map(driverOf))])(
  'the client for %s speaks its protocol',
  async (driver) => {
    const { sent, greeting = '' } = OPENINGS[driver];
    let received = '';
    const server = createServer((socket) => {
      socket.on('error', () => {}).write(greeting, 'latin1');
      socket.setEncoding('latin1').on('data', (text: string) => {
        received += text;
        // The driver asks this before it uses ZooKeeper's library.
        if (text === 'srvr') socket.end('Mode: standalone\n');
      });
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    const agent = await startAgent(driver, '127.0.94.72');
    onTestFinished(agent.stop);
    const { port } = server.address() as AddressInfo;
    const members = [{ member: 'db-0', host: '127.0.0.1', port }];
    // The server accepts no login, so the call ends with the agent.
    void agent
      .call('logIn', {
        route: { members, sentinels: [], forwardsWrites: false },
        logins: [{ user: 'ann', password: 'word' }],
        transports: [null],
        http: { write: { request: 'PUT /items/$ID' }, read: { request: 'GET /items' } },
      })
      .catch(() => {});
    await expect.poll(() => received, { timeout: 20_000 }).toContain(sent);
  },
);
