import { describe, expect, test } from 'vitest';
import {
  decideEgressAccess,
  type EgressAccessPolicy,
  type EgressAccessSnapshot,
} from './access.ts';

const HOST = '10.111.255.255';
const OPEN: EgressAccessPolicy = { host: 'all', linkLocal: 'all' };
const snapshot = (policy: Partial<EgressAccessPolicy> = {}): EgressAccessSnapshot => ({
  policy: { host: 'all', linkLocal: 'none', ...policy },
  hostAddress: HOST,
  clusterNetworks: ['10.244.0.0/16', '10.96.0.0/12'],
  ownAddresses: new Set(['127.0.0.1', '::1', '192.0.2.10', '169.254.7.7', 'fd00::2']),
});
const decide = (address: string, policy: Partial<EgressAccessPolicy> = {}) => {
  const decision = decideEgressAccess({ address, port: 80 }, snapshot(policy));
  return decision.kind === 'connect' ? decision.addresses : decision.because;
};

describe('where a connection of a pod goes', () => {
  test.each([
    ['198.51.100.7', ['198.51.100.7']],
    ['10.95.255.255', ['10.95.255.255']],
    ['10.112.0.0', ['10.112.0.0']],
    ['169.255.0.0', ['169.255.0.0']],
    ['192.0.2.10', ['192.0.2.10']],
    // Whichever the program listens on; the first that accepts.
    [HOST, ['127.0.0.1', '::1', '192.0.2.10', '169.254.7.7']],
    ['10.244.3.7', 'nowhere'],
    ['10.97.0.1', 'nowhere'],
    ['169.254.169.254', 'closed'],
    ['100.100.100.200', 'closed'],
    ['168.63.129.16', 'closed'],
  ])('the destination %s gets the expected egress decision', (address, expected) =>
    expect(decide(address)).toEqual(expected),
  );

  test.each(['0.0.0.0', '0.1.2.3', '127.0.0.1', '127.99.0.1', '224.0.0.1', '255.255.255.255'])(
    '%s is never reachable, because it is loopback, multicast or broadcast',
    (address) => expect(decide(address, OPEN)).toBe('nowhere'),
  );

  test('host access "none" blocks all addresses of the machine', () => {
    for (const address of [HOST, '192.0.2.10', '169.254.7.7']) {
      expect([address, decide(address, { host: 'none', linkLocal: 'all' })]).toEqual([
        address,
        'closed',
      ]);
    }
    expect(decide('198.51.100.7', { host: 'none' })).toEqual(['198.51.100.7']);
  });

  test("DNS on Azure's platform address is allowed", () => {
    const decision = decideEgressAccess({ address: '168.63.129.16', port: 53 }, snapshot());
    expect(decision.kind).toBe('connect');
  });

  test('link-local addresses are reachable if link-local access is enabled', () => {
    expect(decide('169.254.169.254', OPEN)).toEqual(['169.254.169.254']);
  });
});

test('a single port of the machine can be blocked while the others stay reachable', () => {
  const policy = { host: 'all', linkLocal: 'none', closedPort: 5001 } as const;
  const machine = {
    policy,
    hostAddress: '192.0.2.1',
    clusterNetworks: [],
    ownAddresses: new Set<string>(),
  };
  const kindAt = (port: number) => decideEgressAccess({ address: '192.0.2.1', port }, machine).kind;
  expect([5001, 5002].map(kindAt)).toEqual(['refuse', 'connect']);
});
