import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { addressPool } from './address-pool.ts';
import { addressPlan, macOfAddress } from './cluster-network.ts';
import { temporaryDirectory } from './testing/runtime-test-kit.ts';

const { podAddress, nodePodNetwork } = addressPlan();

let dir = '';
beforeEach(() => void (dir = temporaryDirectory()));
afterEach(() => rmSync(dir, { recursive: true }));

const pool = () =>
  addressPool({ file: join(dir, 'a.json'), address: (n: number) => podAddress(3, n) });

test('all 253 addresses are used before one is reused', () => {
  const allocate = pool();
  const given = Array.from({ length: 253 }, () => allocate(new Set()));
  expect(given[0]).toBe('10.244.3.2');
  expect(given.at(-1)).toBe('10.244.3.254');
  expect(new Set(given).size).toBe(253);
  expect(allocate(new Set(['10.244.3.2']))).toBe('10.244.3.3');
});

test('recently used addresses are not reused after a restart', () => {
  const given = [1, 2, 3].flatMap((pods) => {
    const allocate = pool();
    return Array.from({ length: pods * 10 }, () => allocate(new Set()));
  });
  expect(new Set(given).size).toBe(60);
});

test('an exhausted address pool is reported', () => {
  const all = new Set(Array.from({ length: 256 }, (_, number) => podAddress(3, number)));
  expect(() => pool()(all)).toThrow('all 253 pod addresses are in use');
});

test("a node's pod CIDR is derived from its index, and a pod's MAC address from its IP address", () => {
  expect(nodePodNetwork(2)).toBe('10.244.2.0/24');
  expect(macOfAddress('10.244.0.17')).toBe('0a:58:0a:f4:00:11');
  expect(() => podAddress(256, 2)).toThrow('fits the plan');
});
