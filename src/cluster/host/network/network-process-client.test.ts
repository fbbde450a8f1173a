// A process of another build may serve by other rules than the server means.
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { silentLogger } from '../../../core/base/logger.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import {
  readLines,
  writeLine,
  type MachineDns,
  type ServerMessage,
} from '../../net/control-channel.ts';
import { addressPlan } from '../../node/runtime/cluster-network.ts';
import type { CommandRunner } from '../../node/runtime/command-runner.ts';
import { isCurrentProgram, programBuildHash } from '../program-path.ts';
import { controlSocketPath } from './network-files.ts';
import {
  createNetworkProcessClient,
  type NetworkProcessClientOptions,
} from './network-process-client.ts';

/** Changes nothing in the machine's network. */
const runner: CommandRunner = {
  spawn: () => expect.unreachable(),
  start: () => expect.unreachable(),
  run: async () => ({ exitCode: 0, stdout: '', stderr: '' }),
};

/** The connection of a link to a process that a test simulates. */
async function connectedLink(
  options: Pick<NetworkProcessClientOptions, 'isCurrent' | 'onMachineDns'>,
) {
  const runtimeDir = mkdtempSync(join(tmpdir(), 'ordinal-link-'));
  const networkProcess = createServer().listen(controlSocketPath(runtimeDir));
  const link = createNetworkProcessClient({
    ...options,
    runtimeDir,
    policy: { host: 'all', linkLocal: 'none' },
    plan: addressPlan(),
    socksPort: 0,
    domain: 'cluster.local',
    runner,
    order: () => expect.unreachable(),
    clock: new ManualClock(),
    logger: silentLogger,
  });
  link.follow(() => []);
  link.followTraffic(
    () => [],
    () => {},
  );
  const [server] = (await once(networkProcess, 'connection')) as [Socket];
  onTestFinished(() => {
    networkProcess.close();
    server.end();
    rmSync(runtimeDir, { recursive: true });
  });
  return server;
}

test('a network process of another build is told to exit', async () => {
  const server = await connectedLink({
    isCurrent: (build) => build === 'new',
    onMachineDns: () => expect.unreachable(),
  });
  const said = new Promise<ServerMessage>((resolve) => readLines(server, resolve));
  writeLine(server, { kind: 'hello', build: 'old' });
  expect(await said).toEqual({ kind: 'retire' });
});

test('the network process reports changed DNS settings of the machine to the server', async () => {
  const dns = { searches: ['office.test'], options: [] };
  const heard = new Promise<MachineDns>((onMachineDns) => {
    void connectedLink({ isCurrent: () => true, onMachineDns }).then((server) =>
      writeLine(server, { kind: 'dns', dns }),
    );
  });
  expect(await heard).toEqual(dns);
});

test("a program's build hash matches that program, and no other", () => {
  const mark = programBuildHash('network-process');
  expect(isCurrentProgram('network-process', mark)).toBe(true);
  expect(isCurrentProgram('image-program', mark)).toBe(false);
});
