// When rules of policies are written, and what they do between pods that are nothing but network
// namespaces of the test.
import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { silentLogger } from '../../../core/base/logger.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { installSyscallRunner } from '../../node/runtime/caller-file.ts';
import {
  commandRunner,
  missingTools,
  type CommandRunner,
} from '../../node/runtime/command-runner.ts';
import type { PodRecord } from '../../node/runtime/records.ts';
import {
  clusterNamespaceCommand,
  enterClusterNamespace,
  removeClusterNamespace,
} from '../../node/runtime/sandbox/cluster-namespace.ts';
import { createPodNamespaces, podNamespaces } from '../../node/runtime/sandbox/pod-network.ts';
import { probeSandbox } from '../../node/runtime/sandbox/probe-sandbox.ts';
import { temporaryDirectory } from '../../node/runtime/testing/runtime-test-kit.ts';
import { KernelPolicies } from './kernel-policies.ts';
import { NO_POLICY_RULES } from './plan/nft-policies.ts';
import { planPolicies } from './plan/plan-policies.ts';
import { POLICY_PODS, snapshotOf, testPolicy } from './plan/policies.fixture.ts';

let dir = '';
let clock: ManualClock;
beforeEach(() => {
  dir = temporaryDirectory();
  clock = new ManualClock();
});
afterEach(() => {
  removeClusterNamespace(join(dir, 'ns'));
  rmSync(dir, { recursive: true });
});

const createKernel = (runner: CommandRunner, refusal?: string) => {
  const marker = join(dir, 'policies');
  return new KernelPolicies({
    runner,
    marker,
    podNetwork: '10.244.0.0/16',
    refusal: () => refusal,
    clock,
    logger: silentLogger,
  });
};

/** x/a, which is 10.244.0.2, is open at these ports. */
const openAt = (ports: number[], members = POLICY_PODS) => {
  const ingress = ports.map((port) => ({ ports: [{ port }] }));
  return () => planPolicies(snapshotOf([testPolicy('x/a', { ingress })], members));
};
const nothing = () => undefined;

describe('the nftables rules of NetworkPolicies', () => {
  let texts: string[];
  let stderr: string;
  beforeEach(() => {
    texts = [];
    stderr = '';
  });
  const runner: CommandRunner = {
    ...commandRunner(),
    async run(_argv, input = '') {
      if (!input.includes('table bridge')) texts.push(input);
      return { exitCode: stderr === '' ? 0 : 1, stdout: '', stderr };
    },
  };

  test('start no nft process if there are no policies, or if nft is unavailable', async () => {
    await createKernel(runner).enforce(nothing);
    await createKernel(runner, 'there is no nft').enforce(openAt([80]));
    expect(texts).toEqual([]);
  });

  test('are written once for concurrent changes, and not at all without a change', async () => {
    const kernel = createKernel(runner);
    await Promise.all([80, 81].map((port) => kernel.enforce(openAt([port]))));
    await kernel.enforce(openAt([81]));
    expect(texts).toEqual([expect.stringContaining('dport 81 ')]);
  });

  test('are removed once if an earlier server has left them', async () => {
    await createKernel(runner).enforce(openAt([80]));
    await createKernel(runner).enforce(nothing);
    await createKernel(runner).enforce(nothing);
    expect(texts.slice(1)).toEqual([NO_POLICY_RULES]);
  });

  test('are reported as rejected by the kernel after nft fails, until a retry succeeds', async () => {
    const kernel = createKernel(runner);
    stderr = 'Error: no memory\nadd rule';
    await kernel.enforce(openAt([80]));
    expect(kernel.obstacle()).toBe('the kernel rejected the NetworkPolicy rules: Error: no memory');
    stderr = '';
    clock.advance(5000);
    await expect.poll(() => kernel.obstacle(), { timeout: 30_000 }).toBeUndefined();
    expect(texts).toHaveLength(2);
  });
});

/** Tells of each datagram that is not the same as the last, and answers it. */
const SERVER = `
let last;
for (const port of [80, 81]) {
  const socket = require('node:dgram').createSocket('udp4');
  socket.on('message', (word, from) => {
    if (String(word) !== last) console.log(last = String(word), port);
    socket.send(word, from.port, from.address);
  }).bind(port, () => port === 81 && console.log('up'));
}`;

/** For each line `word port` sends the word again and again from one socket, until the next. */
const CLIENT = `
const socket = require('node:dgram').createSocket('udp4').on('error', () => {});
let timer;
require('node:readline').createInterface(process.stdin).on('line', (line) => {
  const [word, port] = line.split(' ');
  const send = () => socket.send(word, Number(port), '10.244.0.2');
  clearInterval(timer);
  timer = setInterval(send, 1);
  socket.send(word, Number(port), '10.244.0.2', () => console.log(line));
});`;

const { refusal, rootless } = await probeSandbox();
const missing = refusal ?? missingTools(['nft'])[0];
const isSkipped = missing !== undefined && process.env['NOTHING_MISSING'] !== 'true';

describe.skipIf(isSkipped)('in the kernel (needs namespaces and nft)', () => {
  let runner: CommandRunner;

  /** Runs the program in a new pod, which has the last number of its address. */
  const startPod = async (number: number, program: string) => {
    const config = { hostname: 'pod', namespace: 'x', name: `pod-${number}` };
    const record = { id: `pod${number}`, ip: `10.244.0.${number}`, config } as PodRecord;
    const own = join(dir, `pod-${number}`);
    await createPodNamespaces({ runner, caller: installSyscallRunner(own), dir: own }, record);
    const enter = ['nsenter', `--net=${podNamespaces(record).net}`];
    const child = runner.spawn([...enter, process.execPath, '-e', program], ['pipe', 'pipe', 2]);
    onTestFinished(() => void child.kill('SIGKILL'));
    const lines: string[] = [];
    if (child.stdout) createInterface(child.stdout).on('line', (line) => lines.push(line));
    const said = (line: string) => expect.poll(() => lines, { timeout: 30_000 }).toContain(line);
    const send = (line: string) => {
      child.stdin?.write(`${line}\n`);
      return said(line);
    };
    return { lines, said, send };
  };

  test('replacing the rules never admits a forbidden client, and keeps open connections', async () => {
    const options = { stateDir: join(dir, 'ns'), rootless, argv: ['true'], cwd: '/' };
    const { command, args } = clusterNamespaceCommand(options);
    expect(spawnSync(command, args, { encoding: 'utf8' }).stderr).toBe('');
    runner = commandRunner(enterClusterNamespace(options.stateDir));
    const [server, client, stranger] = await Promise.all([
      startPod(2, SERVER),
      startPod(3, CLIENT),
      startPod(99, CLIENT),
    ]);
    await server.said('up');
    const kernel = createKernel(runner);
    const open = async (port: number) => {
      const ingress = [
        {
          ports: [
            { port, protocol: 'UDP' },
            { port, protocol: 'SCTP' },
          ],
        },
        {
          from: [{ ipBlock: { cidr: '0.0.0.0/0', except: ['10.0.0.0/8'] } }],
        },
      ];
      await kernel.enforce(() => planPolicies(snapshotOf([testPolicy('x/a', { ingress })])));
      expect(kernel.obstacle()).toBeUndefined();
    };
    await open(80);
    await Promise.all([client.send('closed 81'), stranger.send('stranger 80')]);
    for (let port = 100; port < 110; port++) await open(port);
    await open(80);
    await client.send('allowed 80');
    await server.said('allowed 80');
    // Its answer has made the flow one that stands, by the time that the server tells of the next.
    await client.send('answered 80');
    await server.said('answered 80');
    await open(100);
    await client.send('still 80');
    await server.said('still 80');
    expect([...new Set(server.lines)]).toEqual(['up', 'allowed 80', 'answered 80', 'still 80']);
    await kernel.enforce(nothing);
    await server.said('stranger 80');
    expect((await runner.run(['nft', 'list', 'tables'])).stdout).toBe('');
  }, 120_000);
});
