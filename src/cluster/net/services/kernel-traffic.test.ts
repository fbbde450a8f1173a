// What rules of the kernel do to connections, between pods that are nothing but network namespaces
// of the test.
import { spawnSync, type ChildProcess } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { silentLogger } from '../../../core/base/logger.ts';
import { installSyscallRunner } from '../../node/runtime/caller-file.ts';
import { commandRunner, type CommandRunner } from '../../node/runtime/command-runner.ts';
import type { PodRecord } from '../../node/runtime/records.ts';
import {
  clusterNamespaceCommand,
  enterClusterNamespace,
  removeClusterNamespace,
} from '../../node/runtime/sandbox/cluster-namespace.ts';
import { createPodNamespaces, podNamespaces } from '../../node/runtime/sandbox/pod-network.ts';
import { probeSandbox } from '../../node/runtime/sandbox/probe-sandbox.ts';
import { temporaryDirectory } from '../../node/runtime/testing/runtime-test-kit.ts';
import { createNftServiceRules, type NftServiceRules } from './kernel-traffic.ts';
import type { PortTraffic, TrafficPlan } from './plan/traffic.ts';

const { refusal, rootless } = await probeSandbox();
const hasNft = spawnSync('nft', ['--version']).status === 0;
const isPossible = refusal === undefined && hasNft;

/** Says to whom it is connected, and by whom; a second word makes it stay. */
const SERVER = `
const name = process.argv[1];
require('node:net').createServer((socket) => {
  const from = socket.remoteAddress.replace('::ffff:', '');
  socket.on('error', () => {}).on('data', (word) => socket.write(name + ' for ' + from));
}).listen(8080, () => {
  const udp = require('node:dgram').createSocket('udp4');
  udp.on('message', (_, { port, address }) => udp.send(name + ' for ' + address, port, address));
  udp.bind(5353, () => console.log('up'));
});`;

/** Asks address and port the given number of times; prints the answers. */
const CLIENT = `
const [address, port, times, protocol] = process.argv.slice(1);
const net = require('node:net');
const dgram = require('node:dgram');
const end = (answers) => { console.log(answers.sort().join()); process.exit(); };
const byTcp = () => new Promise((resolve) => {
  const socket = net.connect(port, address, () => socket.write('?'));
  socket.on('data', (data) => { socket.destroy(); resolve(String(data)); });
  socket.on('error', ({ code }) => resolve(code));
  socket.setTimeout(300, () => resolve('silence'));
});
const byUdp = () => new Promise((resolve) => {
  const socket = dgram.createSocket('udp4');
  socket.on('message', (data) => { socket.close(); resolve(String(data)); });
  socket.send('?', port, address);
});
const ask = protocol === 'udp' ? byUdp : byTcp;
(async () => {
  const answers = new Set();
  for (let count = 0; count < times; count++) answers.add(await ask());
  end([...answers]);
})();`;

/** One socket that asks again and again. */
const SENDER = `
const socket = require('node:dgram').createSocket('udp4');
socket.on('message', (answer) => console.log(String(answer)));
socket.send('?', 80, process.argv[1], () => console.log('asks'));
setInterval(() => socket.send('?', 80, process.argv[1]), 20);`;

/** Whatever has no rule is lost there. */
const NO_EGRESS = `link add out type veth peer name lost
link set lost up
link set out up
route add default dev out src 10.244.0.1
`;

const VIRTUAL = '10.96.5.5';
const port = (changes: Partial<PortTraffic>): PortTraffic => ({
  name: 'shop/web/http',
  protocol: 'tcp',
  inside: [{ address: VIRTUAL, port: 80 }],
  outside: [],
  targets: [2, 3].map((number) => ({ address: `10.244.0.${number}`, port: 8080 })),
  ...changes,
});

describe.skipIf(!isPossible && process.env['NOTHING_MISSING'] !== 'true')(
  'Service traffic through nftables',
  () => {
    let dir = '';
    let runner: CommandRunner;
    let kernel: NftServiceRules;
    const servers: ChildProcess[] = [];

    const enter = (number: number) => ['nsenter', `--net=${podNamespaces(podRecord(number)).net}`];

    /** A pod with the last number of its address, and a server in it. */
    const startPod = async (number: number) => {
      const own = join(dir, `pod-${number}`);
      const tools = { runner, caller: installSyscallRunner(own), dir: own };
      await createPodNamespaces(tools, podRecord(number));
      const argv = [...enter(number), process.execPath, '--eval', SERVER, `pod-${number}`];
      const server = runner.spawn(argv, ['ignore', 'pipe', 'inherit']);
      servers.push(server);
      await new Promise((resolve) => server.stdout?.once('data', resolve));
    };

    const createCarrier = () =>
      createNftServiceRules({ runner, dir, logger: silentLogger, onCarrier: () => {} });
    const carry = async (ports: readonly PortTraffic[]) => {
      const traffic: TrafficPlan = { virtual: [VIRTUAL], ports };
      kernel.carry(() => [traffic]);
      await kernel.settled();
    };

    /** Who answers a pod, or (0) a program of the cluster's own namespace. */
    const ask = async (
      number: number,
      { address = VIRTUAL, at = 80, times = 20, protocol = 'tcp' } = {},
    ) => {
      const argv = ['--eval', CLIENT, address, `${at}`, `${times}`, `${protocol}`];
      const prefix = number === 0 ? [] : enter(number);
      const { stdout, stderr } = await runner.run([...prefix, process.execPath, ...argv]);
      expect(stderr).toBe('');
      return stdout.trim();
    };

    beforeEach(async () => {
      dir = temporaryDirectory();
      const options = { stateDir: join(dir, 'ns'), rootless, argv: ['true'], cwd: '/' };
      const { command, args } = clusterNamespaceCommand(options);
      expect(spawnSync(command, args, { encoding: 'utf8' }).stderr).toBe('');
      runner = commandRunner(enterClusterNamespace(options.stateDir));
      await runner.run(['ip', '-batch', '-'], NO_EGRESS);
      kernel = createCarrier();
      await Promise.all([2, 3].map(startPod));
    });
    afterEach(() => {
      for (const server of servers.splice(0)) server.kill('SIGKILL');
      removeClusterNamespace(join(dir, 'ns'));
      rmSync(dir, { recursive: true });
    });

    test('reaches every endpoint, including the client itself, and keeps the source address', async () => {
      await carry([port({})]);
      expect(await ask(2, { times: 40 })).toBe('pod-2 for 10.244.0.1,pod-3 for 10.244.0.2');
      expect(await ask(0, { times: 40 })).toBe('pod-2 for 10.244.0.1,pod-3 for 10.244.0.1');
    });

    test("is forwarded from the machine's loopback address to pods, but pods cannot reach the machine's loopback", async () => {
      const address = '127.0.0.1';
      await carry([port({ inside: [{ address, port: 80 }] })]);
      expect(await ask(0, { address })).toBe('pod-2 for 10.244.0.1,pod-3 for 10.244.0.1');
      const own = runner.spawn([process.execPath, '--eval', SERVER, 'node'], ['ignore', 'pipe', 2]);
      servers.push(own);
      await new Promise((resolve) => own.stdout?.once('data', resolve));
      expect(await ask(0, { address, at: 8080, times: 1 })).toBe('node for 127.0.0.1');
      const tryHard = `echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet
      ip address flush dev lo
      ip route add ${address} via 10.244.0.1`;
      expect((await runner.run([...enter(2), 'sh', '-c', tryHard])).stderr).toBe('');
      expect(await ask(2, { address, at: 8080, times: 1 })).toBe('silence');
    });

    test('carries UDP to an endpoint', async () => {
      const targets = [{ address: '10.244.0.3', port: 5353 }];
      await carry([port({ protocol: 'udp', targets })]);
      expect(await ask(2, { times: 1, protocol: 'udp' })).toBe('pod-3 for 10.244.0.2');
    });

    test('moves a UDP client to another endpoint when its current endpoint is removed', async () => {
      const to = (number: number) => [{ address: `10.244.0.${number}`, port: 5353 }];
      await carry([port({ protocol: 'udp', targets: to(3) })]);
      const argv = [...enter(2), process.execPath, '--eval', SENDER, VIRTUAL];
      const sender = runner.spawn(argv, ['ignore', 'pipe', 'inherit']);
      servers.push(sender);
      let answers = '';
      sender.stdout?.on('data', (data: Buffer) => (answers += data.toString()));
      await expect.poll(() => answers, { timeout: 5000 }).toContain('pod-3');
      kernel = createCarrier(); // another server's
      await carry([port({ protocol: 'udp', targets: to(2) })]);
      await expect.poll(() => answers, { timeout: 5000 }).toContain('pod-2');
    });

    test("forwards an existing UDP client of a node's port to an endpoint that is added later", async () => {
      const inside = [{ address: '10.244.0.1', port: 80 }];
      await carry([port({ protocol: 'udp', inside, targets: [] })]);
      const argv = [...enter(2), process.execPath, '--eval', SENDER, '10.244.0.1'];
      const sender = runner.spawn(argv, ['ignore', 'pipe', 'inherit']);
      servers.push(sender);
      let output = '';
      sender.stdout?.on('data', (data: Buffer) => (output += data.toString()));
      await expect.poll(() => output, { timeout: 5000 }).toContain('asks');
      const targets = [{ address: '10.244.0.3', port: 5353 }];
      await carry([port({ protocol: 'udp', inside, targets })]);
      await expect.poll(() => output, { timeout: 5000 }).toContain('pod-3');
    });

    test('refuses connections at once if there is no endpoint', async () => {
      await carry([port({ targets: [] })]);
      const beforeMs = performance.now();
      expect(await ask(2, { times: 100 })).toBe('ECONNREFUSED');
      expect(performance.now() - beforeMs).toBeLessThan(5000); // not one a second
      expect(await ask(2, { at: 81, times: 1 })).toBe('ECONNREFUSED');
    });

    test("keeps a client's session affinity when another process rewrites the rules", async () => {
      await carry([port({ affinitySeconds: 60 })]);
      const [first = ''] = (await ask(2)).split(',');
      expect(first).toMatch(/^pod-\d/);
      kernel = createCarrier();
      await carry([port({ affinitySeconds: 60 }), port({ name: 'other', inside: [] })]);
      expect(await ask(2)).toBe(first);
      const others = port({}).targets.filter(
        ({ address }) => !first.startsWith(`pod-${address.at(-1)}`),
      );
      await carry([port({ affinitySeconds: 60, targets: others })]);
      expect(await ask(2)).not.toBe(first);
    });

    test("reaches only endpoints on the client's node under a Local traffic policy", async () => {
      const near = [
        { from: '10.244.0.0/24', targets: [{ address: '10.244.0.3', port: 8080 }] },
        { from: '10.244.1.0/24', targets: [] },
      ];
      await carry([port({ near })]);
      expect(await ask(2)).toBe('pod-3 for 10.244.0.2');
      await carry([port({ near: near.slice(1) })]);
      expect(await ask(2, { times: 1 })).toBe('silence');
    });
  },
);

function podRecord(number: number): PodRecord {
  const config = { hostname: `pod-${number}`, namespace: 'shop', name: `pod-${number}` };
  return { id: `pod${number}`, ip: `10.244.0.${number}`, config } as PodRecord;
}
