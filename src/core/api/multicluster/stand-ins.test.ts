import { expect, test } from 'vitest';
import { translateAddress, isPodNetwork } from '../core/node/pod-network.ts';
import { assignLinkedPodNetworks } from './stand-ins.ts';

test("a linked cluster's pod network gets NAT addresses only if it overlaps the local one or an earlier link's", () => {
  const networks = new Map([
    [4, '10.245.0.0/16'],
    [1, '10.244.0.0/16'],
    [2, '10.245.0.0/16'],
  ]);
  const placed = assignLinkedPodNetworks('10.244.0.0/16', networks);
  expect([1, 2, 4].map((number) => placed.get(number)?.knownAs)).toEqual([
    '242.1.0.0/16',
    '10.245.0.0/16',
    '242.4.0.0/16',
  ]);
});

test('translateAddress() translates only valid addresses inside the source network', () => {
  const addresses = ['10.24.1.7', '10.244.1.7', '10.24.1', '10.24.1.7.1', '10.24.1.x'];
  const carried = addresses.map((address) =>
    translateAddress(address, '10.24.0.0/16', '242.3.0.0/16'),
  );
  expect(carried).toEqual(['242.3.1.7', undefined, undefined, undefined, undefined]);
});

test('a pod network must be a private /16 outside the Service range', () => {
  const good = ['10.0', '10.95', '10.112', '10.255', '172.16', '172.31', '192.168'];
  const bad = ['10.96', '10.111', '10.256', '10.045', '172.15', '172.32', '192.169', '127.244'];
  const fits = (prefix: string) => isPodNetwork(`${prefix}.0.0/16`);
  expect([...good, ...bad].filter(fits)).toEqual(good);
  expect(['10.245.0.0/24', '10.245.1.0/16', '10.245.0.0/16\n', 5].some(isPodNetwork)).toBe(false);
});
