// Connections to Services, from pods and from a machine that is the test's own.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { PodsOfMachine, users } from '../support/egress-pods.ts';
import { describeWithPods, ordinalWords, TestServer } from '../support/server.ts';
import { TestMachine } from '../support/test-machine.ts';
import { until } from '../support/until.ts';

/** Says who it is, to who has said something or nothing more, and to who sends a datagram. */
const ANSWER = `
const name = process.env.HOSTNAME;
require('node:net').createServer({ allowHalfOpen: true }, (socket) => {
  const answer = () => socket.end(name);
  socket.on('error', () => {}).once('end', answer).once('data', answer);
}).listen(8080);
const udp = require('node:dgram').createSocket('udp4').bind(8080);
udp.on('message', (_, { port, address }) => udp.send(name, port, address));`;

/** Connects to host and port again and again; prints all who answered, or why nobody did. */
const ASK = `
const [host = 'web', port = '80', protocol] = process.argv.slice(1);
const answers = new Set();
const byTcp = (next) => require('node:net')
  .connect(Number(port), host, function () { this.end(); })
  .once('data', next).once('error', ({ code }) => next(code));
const byUdp = (next) => {
  const socket = require('node:dgram').createSocket('udp4');
  socket.on('message', (answer) => { socket.close(); next(answer); });
  socket.send('?', Number(port), host);
};
const ask = (left) => {
  if (left === 0) return process.stdout.write([...answers].sort().join());
  (protocol ? byUdp : byTcp)((answer) => { answers.add(String(answer)); ask(left - 1); });
};
ask(20);`;

const service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web' },
  spec: {
    type: 'LoadBalancer',
    selector: { app: 'web' },
    ports: [
      { name: 'web', port: 80, targetPort: 'http', nodePort: 30_080 },
      { name: 'high', port: 8081, targetPort: 'http' },
      { name: 'udp', port: 8080, protocol: 'UDP' },
    ],
  },
};

/** Rules of the kernel are out of reach: the network process carries everything. */
const WITHOUT_NFT = ['unshare', '--mount', 'sh', '-c'].concat(
  'mount --bind /bin/false "$(command -v nft)"; exec "$@"',
  'sh',
);
const isRoot = process.getuid?.() === 0;
const machines = [...users, ...(isRoot ? [['root, without nft', WITHOUT_NFT] as const] : [])];

describeWithPods('Services', () => {
  test("a program in the cluster's network reaches the machine before any pod has started", async () => {
    const machine = await new TestMachine().start();
    const server = new TestServer('--detach');
    Object.assign(server, { prefix: machine.enter });
    await server.start();
    const program = "fetch('http://web.test').then((answer) => console.log(answer.status))";
    const place = ['--data-dir', server.dataDir];
    const argv = [...ordinalWords, 'run', ...place, '--', process.execPath, '--eval', program];
    const { stdout, stderr } = await machine.run(argv);
    await server.dispose();
    await machine.stop();
    expect([stdout, stderr]).toEqual(['200\n', '']);
  });

  describe.each(machines)('of a server that runs as %s', (_name, user) => {
    const pods = new PodsOfMachine('--nodes', '2', '--socks-port', '1080');
    const argv = (target: readonly string[]) => [process.execPath, '--eval', ASK, '--', ...target];
    const fromPod = (...target: string[]) => pods.exec(argv(target));
    const fromMachine = async (...target: string[]) =>
      (await pods.machine.run(argv(target))).stdout;

    const startWeb = async (name: string) => {
      const container = {
        name: 'main',
        image: 'host',
        command: [process.execPath, '--eval', ANSWER],
        ports: [{ name: 'http', containerPort: 8080, hostPort: 9090 }],
      };
      await pods.run(name, { containers: [container], hostname: name });
      await pods.server.kubectl('label', 'pod', name, 'app=web');
    };

    beforeAll(async () => {
      await pods.start(user);
      // Ports below are for root only.
      await pods.machine.run(['sysctl', '-w', 'net.ipv4.ip_unprivileged_port_start=80']);
      await pods.server.apply(service);
      await Promise.all(['web-0', 'web-1'].map(startWeb));
    });
    afterAll(() => pods.stop());

    test('route traffic from pods to every ready pod', async () => {
      await until('both answer', async () => (await fromPod()) === 'web-0,web-1');
      expect(await fromPod('web', '8080', 'udp')).toBe('web-0,web-1');
      expect(await fromPod('web', '82')).toBe('ECONNREFUSED');
      const node = await pods.server.field('node/ordinal-1', '{.status.addresses[0].address}');
      expect(await fromPod(node, '30080')).toBe('web-0,web-1');
    });

    test('are open on the machine’s loopback', async () => {
      expect(await fromMachine('127.0.0.1', '30080')).toBe('web-0,web-1');
      expect(await fromMachine('127.0.0.1', '9090')).toMatch(/^web-[01]$/);
      const path = '{.status.loadBalancer.ingress[0].ip}';
      const address = await until(
        'it has an address',
        async () => (await pods.server.field('svc/web', path)) || undefined,
      );
      expect(await fromMachine(address, '80')).toBe('web-0,web-1');
      expect(await fromMachine(address, '8080', 'udp')).toBe('web-0,web-1');
    });

    test('resolve by name for host programs that run in the cluster’s network', async () => {
      const place = ['--data-dir', pods.server.dataDir];
      const run = (...program: string[]) =>
        pods.machine.run([...user, ...ordinalWords, 'run', ...place, '--', ...program]);
      const [command = '', ...rest] = argv([]);
      expect((await run(command, ...rest)).stdout).toBe('web-0,web-1');
      const who = ['sh', '-c', 'id -u; pwd; exit 7'];
      const { stdout, code } = await run(...who);
      const itself = await pods.machine.run([...user, ...who]);
      expect([stdout, code]).toEqual([itself.stdout, 7]);
      expect((await run('sh', '-c', 'kill -KILL $$')).code).not.toBe(0);
    });

    test('resolve by name for programs that use the SOCKS proxy', async () => {
      const curl = ['curl', '--silent', '--http0.9', '--max-time', '5'];
      const proxy = ['--socks5-hostname', '127.0.0.1:1080'];
      const { stdout } = await pods.machine.run([...curl, ...proxy, 'http://web']);
      expect(stdout).toMatch(/^web-[01]$/);
    });

    test('keep working after a crash of the server, and are updated by the next server', async () => {
      process.kill(pods.server.ready.pid, 'SIGKILL');
      expect(await fromMachine('127.0.0.1', '30080')).toBe('web-0,web-1');
      await pods.server.start();
      await pods.server.kubectl('delete', 'pod', 'web-0');
      await until('the other answers', async () => (await fromPod()) === 'web-1');
      await pods.server.kubectl('delete', 'pod', 'web-1');
      await until('nobody is there', async () => (await fromPod()) === 'ECONNREFUSED');
    });
  });
});
