// Packet diversion with each supported tool and with none. It all runs in the test's own
// namespaces, with addresses reserved for documentation.
import { spawnSync } from 'node:child_process';
import type { Socket as UdpSocket } from 'node:dgram';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../../core/base/clock.ts';
import {
  addressPlan,
  BRIDGE_NAME,
  DNS_SERVICE_ADDRESS,
  EGRESS_ADDRESS,
} from '../cluster-network.ts';
import { commandRunner, type CommandRunner } from '../command-runner.ts';
import { temporaryDirectory, waitFor } from '../testing/runtime-test-kit.ts';
import {
  clusterNamespaceCommand,
  enterClusterNamespace,
  removeClusterNamespace,
} from './cluster-namespace.ts';
import {
  createEgressNamespace,
  routeToEgress,
  EGRESS_NAMESPACE,
  VXLAN_SETTINGS,
} from './egress-namespace.ts';
import { namespaceSockets } from './namespace-sockets.ts';
import { probeSandbox } from './probe-sandbox.ts';

const { refusal, rootless } = await probeSandbox();
const OUTSIDE = '198.51.100.7';
const SYN = 0x02;

/** Sends a datagram and tries to connect; prints how that ended, if it did. */
const PROGRAM = `
const socket = require('node:dgram').createSocket('udp4');
socket.send('hello', 9, '${OUTSIDE}', () => socket.close());
const connection = require('node:net').connect(80, '${OUTSIDE}');
connection.on('error', ({ code }) => console.log(code));
setTimeout(() => process.exit(), 1000);`;

describe.skipIf(refusal !== undefined && process.env['NOTHING_MISSING'] !== 'true')(
  'the egress namespace',
  () => {
    let dir = '';
    let runner: CommandRunner;
    let wire: UdpSocket | undefined;
    beforeEach(() => {
      dir = temporaryDirectory();
      const options = { stateDir: join(dir, 'ns'), rootless, argv: ['true'], cwd: '/' };
      const { command, args } = clusterNamespaceCommand(options);
      expect(spawnSync(command, args, { encoding: 'utf8' }).stderr).toBe('');
      runner = commandRunner(enterClusterNamespace(options.stateDir));
    });
    afterEach(() => {
      wire?.close();
      wire = undefined;
      removeClusterNamespace(join(dir, 'ns'));
      rmSync(dir, { recursive: true });
    });

    const sockets = () =>
      namespaceSockets({ runner, namespace: EGRESS_NAMESPACE, clock: systemClock });

    /** Hides programs of the machine inside the namespace only. */
    const hide = async (...tools: string[]) => {
      const script = 'for tool; do mount --bind /bin/false "$(command -v $tool)"; done';
      expect(await runner.run(['sh', '-c', script, 'sh', ...tools])).toMatchObject({ stderr: '' });
    };

    /** The protocols and TCP flags of the packets that are diverted while PROGRAM runs. */
    const seen = async () => {
      const problem = await createEgressNamespace(runner, addressPlan());
      wire = await sockets().bind(EGRESS_ADDRESS, VXLAN_SETTINGS.port);
      const packets = new Set<string>();
      wire.on('message', (frame) => {
        const ip = frame.subarray(22);
        if (frame.readUInt16BE(20) !== 0x0800) return;
        packets.add(ip[9] === 17 ? `udp ${ip.toString('latin1', 28)}` : `tcp ${ip[33]}`);
      });
      await routeToEgress(runner, { packets: true, names: true });
      const { stdout } = await runner.run([process.execPath, '--eval', PROGRAM]);
      return { problem, packets: [...packets].sort(), stdout };
    };
    const aside = { problem: undefined, packets: [`tcp ${SYN}`, 'udp hello'], stdout: '' };
    const missing = (tool: string) =>
      spawnSync('sh', ['-c', `command -v ${tool}`]).status === 0 ? undefined : `no ${tool} here`;

    test.skipIf(missing('tc'))('diverts the packets of pods with tc', async () =>
      expect(await seen()).toEqual(aside),
    );

    test.skipIf(missing('nft') ?? missing('tc'))(
      'diverts the packets of pods with nft if tc is missing',
      async () => {
        await hide('tc');
        expect(await seen()).toEqual(aside);
      },
    );

    test('refuses connections at once without tc and nft, and reports why', async () => {
      await hide(...['tc', 'nft'].filter((tool) => !missing(tool)));
      const { problem, ...rest } = await seen();
      expect(rest).toEqual({ packets: [], stdout: 'ECONNREFUSED\n' });
      expect(problem).toMatch(/^neither tc nor nft works$|nft: (applet )?not found/);
    });

    test('the server answers a query that it has received before the egress process took over', async () => {
      await createEgressNamespace(runner, addressPlan());
      // As an earlier version has left it.
      await runner.run(['ip', 'addr', 'del', `${DNS_SERVICE_ADDRESS}/32`, 'dev', BRIDGE_NAME]);
      await routeToEgress(runner, { packets: true, names: false });
      const own = namespaceSockets({ runner, namespace: '/proc/self/ns/net', clock: systemClock });
      const server = (wire = await own.bind(DNS_SERVICE_ADDRESS, 53));
      const client = await own.bind(addressPlan().gateway, 0);
      onTestFinished(() => void client.close());
      client.send('query', 53, DNS_SERVICE_ADDRESS);
      const [, asker] = await once(server, 'message');
      await routeToEgress(runner, { packets: true, names: true });
      const answered = once(client, 'message');
      await expect(
        new Promise((sent) => server.send('answer', asker.port, asker.address, sent)),
      ).resolves.toBe(null);
      expect(String((await answered)[0])).toBe('answer');
    });

    test('is created once, and queues packets until egress routing is enabled', async () => {
      expect(await createEgressNamespace(runner, addressPlan())).toBe(undefined);
      const space = async () =>
        (await runner.run(['stat', '-c', '%i', '/run/ordinal/way-out'])).stdout;
      const before = await space();
      const sending = runner.run([process.execPath, '--eval', PROGRAM]);
      expect(await createEgressNamespace(runner, addressPlan())).toBe(undefined);
      expect(await space()).toBe(before);
      wire = await sockets().bind(EGRESS_ADDRESS, VXLAN_SETTINGS.port);
      let count = 0;
      wire.on('message', () => count++);
      await sending;
      expect(count).toBe(0);
      await routeToEgress(runner, { packets: true, names: true });
      await waitFor('what was sent before', () => count >= 2);
    });
  },
);
