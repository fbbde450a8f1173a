// Who reaches whom when a node is cut off: real network namespaces, in a cluster namespace of the
// test.
import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { installSyscallRunner } from '../caller-file.ts';
import { addressPlan, KUBERNETES_SERVICE_ADDRESS } from '../cluster-network.ts';
import { commandRunner, type CommandRunner } from '../command-runner.ts';
import type { PodRecord } from '../records.ts';
import { temporaryDirectory } from '../testing/runtime-test-kit.ts';
import {
  clusterNamespaceCommand,
  enterClusterNamespace,
  removeClusterNamespace,
} from './cluster-namespace.ts';
import { partitionedKubeletAddress, partitionNodePods, healNodePartition } from './cut-off.ts';
import { createPodNamespaces, podNamespaces } from './pod-network.ts';
import { probeSandbox } from './probe-sandbox.ts';

const plan = addressPlan('10.250.0.0/16');
const { podNetwork, gateway, podAddress } = plan;

const { refusal, rootless } = await probeSandbox();

/** Answers every datagram at port 9 with its own text. */
const ECHO = `const socket = require('node:dgram').createSocket('udp4');
socket.on('message', (text, { port, address }) => socket.send(text, port, address));
socket.on('error', () => {});
socket.bind(9, () => console.log('bound'));`;
/**
 * Polls all addresses and prints those that answered, once the expected ones have answered several
 * times. Dropped packets cause no error to wait for.
 */
const ASK = `const [from, expected, ...addresses] = process.argv.slice(1);
const socket = require('node:dgram').createSocket('udp4');
const counts = new Map();
socket.on('message', (asked) => counts.set(String(asked), (counts.get(String(asked)) ?? 0) + 1));
socket.on('error', () => {});
socket.bind(0, from);
setTimeout(() => process.exit(1), 30000);
setInterval(() => {
  for (const address of addresses) socket.send(address, 9, address, () => {});
  if (!expected.split(',').every((address) => counts.get(address) > 5)) return;
  console.log([...counts.keys()].sort().join());
  process.exit();
}, 20);`;

describe.skipIf(refusal !== undefined && process.env['NOTHING_MISSING'] !== 'true')(
  'a node cut off',
  () => {
    const dir = temporaryDirectory();
    const stateDir = join(dir, 'ns');
    let runner: CommandRunner;
    const pods = [podAddress(0, 2), podAddress(0, 3), podAddress(1, 2), podAddress(1, 3)];
    const records = pods.map((ip, index): PodRecord => {
      const name = `pod-${index}`;
      const dns = { nameservers: [], searches: [], options: [] };
      const named = { namespace: 'default', name, uid: name, hostname: name };
      const config = { ...named, fullyQualifiedName: undefined, hostAliases: [], dns };
      const id = `cutoff${index}`;
      return { id, config: { ...config, hostNetwork: false }, ip, createdAtMs: 0, phase: 'ready' };
    });
    const within = (ip: string, argv: readonly string[]) => {
      const record = records.find((podRecord) => podRecord.ip === ip);
      return record ? ['nsenter', `--net=${podNamespaces(record).net}`, ...argv] : argv;
    };

    beforeAll(async () => {
      const { command, args } = clusterNamespaceCommand({
        podNetwork,
        stateDir,
        rootless,
        argv: ['true'],
        cwd: '/',
      });
      expect(spawnSync(command, args, { encoding: 'utf8' }).stderr).toBe('');
      runner = commandRunner(enterClusterNamespace(stateDir));
      const tools = { runner, caller: installSyscallRunner(dir), dir };
      for (const record of records) await createPodNamespaces(tools, record);
      const echo = [process.execPath, '--eval', ECHO];
      for (const ip of ['', ...pods]) {
        const child = runner.spawn(within(ip, echo), ['ignore', 'pipe', 'ignore']);
        servers.push(child);
        await new Promise((resolve) => child.stdout?.once('data', resolve));
      }
    });
    const servers: ReturnType<CommandRunner['spawn']>[] = [];
    afterAll(() => {
      for (const child of servers) child.kill('SIGKILL');
      removeClusterNamespace(stateDir);
      rmSync(dir, { recursive: true });
    });

    const [a, b, c, d] = pods as [string, string, string, string];
    const served = [gateway, KUBERNETES_SERVICE_ADDRESS];
    const everybody = [...served, ...pods].toSorted();

    /** The addresses reachable from `from`. Waits for at least `expected`. */
    const reached = async (from: string, expected: readonly string[]) => {
      const words = [from, expected.join(), ...everybody];
      const { stdout } = await runner.run(
        within(from, [process.execPath, '-e', ASK, '--', ...words]),
      );
      return stdout.trim().split(',');
    };
    const expectOnly = async (from: string, expected: readonly string[]) =>
      expect({ from, reaches: await reached(from, expected) }).toEqual({ from, reaches: expected });

    test('its pods can reach only each other, and only its own kubelet can reach them', async () => {
      await expectOnly(c, everybody);
      await partitionNodePods(runner, plan, 1);
      await partitionNodePods(runner, plan, 1);
      await expectOnly(c, [c, d]);
      await expectOnly(a, [gateway, a, b, KUBERNETES_SERVICE_ADDRESS]);
      await expectOnly('0.0.0.0', [gateway, a, b, KUBERNETES_SERVICE_ADDRESS]);
      expect(await reached(partitionedKubeletAddress(plan, 1), [c, d])).not.toContain(a);
    });

    test('node 0 can also be partitioned, although it shares its address with the host', async () => {
      await partitionNodePods(runner, plan, 0);
      await expectOnly(a, [a, b]);
      await expectOnly('0.0.0.0', served);
      expect(await reached(partitionedKubeletAddress(plan, 0), [a, b])).not.toContain(c);
      expect(await reached(partitionedKubeletAddress(plan, 1), [c, d])).not.toContain(a);
    });

    test('after healing, all pods are reachable again', async () => {
      await healNodePartition(runner, plan, 0);
      await expectOnly(c, [c, d]);
      await healNodePartition(runner, plan, 1);
      await healNodePartition(runner, plan, 1);
      for (const from of [a, c, '0.0.0.0']) await expectOnly(from, everybody);
    });
  },
);
