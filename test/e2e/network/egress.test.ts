// What pods reach outside the cluster, and by which names, on a machine that has an internet of its
// own: everything here happens in namespaces that the test has made.
import { spawn } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { PodsOfMachine, users } from '../support/egress-pods.ts';
import { describeWithPods } from '../support/server.ts';
import { MACHINE_ADDRESS, type TestMachine } from '../support/test-machine.ts';
import { until } from '../support/until.ts';

/** A web server of the machine, at one of its addresses. */
async function listenOnMachine(machine: TestMachine, port: number, host: string) {
  const program = `require('node:http').createServer((_, response) => response.end('the machine'))
    .listen(${port}, '${host}', () => console.log('up'))`;
  const [command = '', ...args] = machine.enter;
  const child = spawn(command, [...args, process.execPath, '--eval', program], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  await new Promise((resolve) => child.stdout.once('data', resolve));
  return { stop: () => child.kill('SIGKILL') };
}

const WEB = '198.51.100.7';
const METADATA = '169.254.169.254 80';

describeWithPods('egress', () => {
  describe.each(users)('of a server that runs as %s', (_name, user) => {
    const pods = new PodsOfMachine();
    beforeAll(() => pods.start(user));
    afterAll(() => pods.stop());

    test('a pod reaches the addresses that the host reaches, and other connections fail immediately', async () => {
      const nobody = [`${WEB} 81`, '10.97.1.1 80', METADATA];
      expect(await pods.connect(`${WEB} 80`, 'web.test 80', ...nobody)).toEqual({
        [`${WEB} 80`]: `x for ${MACHINE_ADDRESS}`,
        'web.test 80': `x for ${MACHINE_ADDRESS}`,
        [`${WEB} 81`]: 'ECONNREFUSED',
        '10.97.1.1 80': 'ENETUNREACH',
        [METADATA]: 'EHOSTUNREACH',
      });
      await pods.machine.run(['ip', 'route', 'del', 'default']);
      expect(await pods.connect(`${WEB} 80`)).toEqual({ [`${WEB} 80`]: 'ENETUNREACH' });
      await pods.machine.run(['ip', 'route', 'add', 'default', 'via', '192.0.2.1']);
    });

    test('a pod sends and receives UDP, also in fragmented datagrams', async () => {
      const program = `
        const socket = require('node:dgram').createSocket('udp4');
        const sizes = [1, 1472, 1473, 30000];
        const next = () => (sizes.length ? socket.send(Buffer.alloc(sizes[0], 7), 7, '${WEB}') : socket.close());
        socket.on('message', (message, { address, port }) => {
          const isSame = message.equals(Buffer.alloc(sizes.shift(), 7));
          console.log(isSame, message.length, address, port);
          next();
        });
        next();`;
      const output = await pods.exec([process.execPath, '--eval', program]);
      const sizes = [1, 1472, 1473, 30_000];
      expect(output).toBe(sizes.map((size) => `true ${size} ${WEB} 7\n`).join(''));
    });

    test('a pod reaches the machine, including ports on its loopback', async () => {
      const servers = [
        await listenOnMachine(pods.machine, 8081, '127.0.0.1'),
        await listenOnMachine(pods.machine, 8082, '::1'),
        await listenOnMachine(pods.machine, 8083, MACHINE_ADDRESS),
      ];
      const targets = [
        ...[8081, 8082, 8083].map((port) => `host.ordinal.internal ${port}`),
        'host.docker.internal 8081',
        'host.minikube.internal 8081',
        'app.test 8081',
        `${MACHINE_ADDRESS} 8083`,
      ];
      const expected = Object.fromEntries(targets.map((target) => [target, 'the machine']));
      expect(await pods.connect(...targets)).toEqual(expected);
      expect(await pods.connect('host.ordinal.internal 8084')).toEqual({
        'host.ordinal.internal 8084': 'ECONNREFUSED',
      });
      for (const server of servers) server.stop();
    });

    test('a pod resolves external names as the machine does', async () => {
      expect(await pods.addressOf('nas.test')).toBe(WEB);
      expect(await pods.addressOf('refused.test')).toBe(WEB);
      expect(await pods.addressOf('nowhere.test')).toBe('');
      const program = `require('node:dns').resolveTxt('long.test', (_, all) => console.log(all?.length))`;
      expect(await pods.exec([process.execPath, '--eval', program])).toBe('40\n');
    });

    test('external names also resolve with dnsPolicy Default, hostNetwork and ExternalName', async () => {
      await pods.run('default', { dnsPolicy: 'Default' });
      await pods.run('host', { hostNetwork: true });
      await pods.server.apply({
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: 'alias' },
        spec: { type: 'ExternalName', externalName: 'web.test' },
      });
      expect(await pods.exec(['cat', '/etc/resolv.conf'], 'default')).toBe(
        'search corp.test\nnameserver 10.96.0.10\n',
      );
      for (const from of ['default', 'host']) {
        expect([from, await pods.addressOf('web.test', from)]).toEqual([from, WEB]);
      }
      expect(await pods.addressOf('host.ordinal.internal', 'host')).toMatch(/^10\./);
      await until('the alias leads there', async () => (await pods.addressOf('alias')) === WEB);
    });

    test('a pod uses the new resolver after the machine has joined another network', async () => {
      expect(await pods.addressOf('elsewhere.test')).toBe('');
      pods.machine.resolvConf('nameserver 203.0.113.53\n');
      await until(
        'it is asked there',
        async () => (await pods.addressOf('elsewhere.test')) === WEB,
      );
    });

    // Last of those with names: for a while, who was silent is asked after the others.
    test('a name resolves even if the resolver ignores its IPv6 query', async () => {
      pods.machine.resolvConf();
      await until('both are asked', async () => (await pods.addressOf('elsewhere.test')) === '');
      // Who had waited for the resolvers to the end would have got SERVFAIL.
      const program = `const dns = new (require('node:dns').promises.Resolver)({ timeout: 20_000 });
        Promise.all([dns.resolve4('no-ipv6.test'), dns.resolve6('no-ipv6.test').catch((e) => e.code)])
          .then((both) => console.log(both.join(' ')))`;
      expect(await pods.exec([process.execPath, '--eval', program])).toBe(`${WEB} ENODATA\n`);
    });

    test('a non-root user can listen on port 80 in a pod', async () => {
      const program = "require('node:net').createServer().listen(80, () => process.exit(0))";
      await pods.run('user', { securityContext: { runAsUser: 1000 } });
      expect(await pods.exec([process.execPath, '--eval', program], 'user')).toBe('');
    });
  });

  describe('with the machine closed and link-local addresses open', () => {
    const pods = new PodsOfMachine('--host-access', 'none', '--link-local-access', 'all');
    beforeAll(() => pods.start());
    afterAll(() => pods.stop());

    test("pods reach neither the host's loopback nor its other addresses", async () => {
      const server = await listenOnMachine(pods.machine, 8081, '0.0.0.0');
      const closed = ['host.ordinal.internal 8081', `${MACHINE_ADDRESS} 8081`];
      expect(await pods.connect(...closed, `${WEB} 80`, METADATA)).toEqual({
        ...Object.fromEntries(closed.map((target) => [target, 'EHOSTUNREACH'])),
        [`${WEB} 80`]: `x for ${MACHINE_ADDRESS}`,
        [METADATA]: 'secret',
      });
      server.stop();
    });
  });
});
