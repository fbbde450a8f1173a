import { cpSync, rmSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { seededRandom } from '../../../../core/base/random.ts';
import { temporaryDirectory } from '../testing/runtime-test-kit.ts';
import { recordedLoopbackNetwork, reserveLoopbackNetwork } from './loopback-network.ts';

/** With one seed, all clusters try the same network first. */
async function reserve({ runtimeDir = temporaryDirectory(), seed = 1 } = {}) {
  const random = seededRandom(seed);
  const release = await reserveLoopbackNetwork({ runtimeDir, runningAddresses: [], random });
  onTestFinished(() => {
    release();
    rmSync(runtimeDir, { recursive: true, force: true });
  });
  return { runtimeDir, release, network: recordedLoopbackNetwork(runtimeDir) };
}

test('clusters that start together get different networks', async () => {
  const clusters = await Promise.all([reserve(), reserve(), reserve(), reserve()]);
  expect(new Set(clusters.map(({ network }) => network)).size).toBe(4);
});

test('a restarted cluster keeps its loopback network, and a copy of the cluster gets another', async () => {
  const { runtimeDir, release, network } = await reserve();
  release();
  expect((await reserve({ runtimeDir, seed: 2 })).network).toBe(network);
  const copy = temporaryDirectory();
  cpSync(runtimeDir, copy, { recursive: true });
  expect((await reserve({ runtimeDir: copy })).network).not.toBe(network);
});
