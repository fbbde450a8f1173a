import { expect, test } from 'vitest';
import { inNetwork, ipv4Number, ipv4Text, isLoopback } from './ip-address.ts';

test.each(['localhost', 'LOCALHOST', '127.0.0.1', '127.9.8.7', '::1', '[::1]', '0:0:0:0:0:0:0:01'])(
  '%s is recognized as a loopback address',
  (host) => expect(isLoopback(host)).toBe(true),
);

test.each([
  '127.example.com',
  '127.0.0.1.example.com',
  '0127.0.0.1',
  '127.0.0.256',
  '::',
  '1::1',
  '',
])('%j is not recognized as a loopback address', (host) => expect(isLoopback(host)).toBe(false));

test('an IPv4 address converts to a number and back, and inNetwork() matches it against a CIDR', () => {
  expect(ipv4Text(ipv4Number('255.1.2.3')!)).toBe('255.1.2.3');
  const candidates = ['10.95.255.255', '10.96.0.0', '10.111.255.255', '10.112.0.0', '::1', 'x'];
  expect(candidates.filter((candidate) => inNetwork(candidate, '10.96.0.0/12'))).toEqual([
    '10.96.0.0',
    '10.111.255.255',
  ]);
});
