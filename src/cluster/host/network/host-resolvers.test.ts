import { expect, test } from 'vitest';
import { resolversIn } from './host-resolvers.ts';

test('only the IPv4 nameservers of resolv.conf are used', () => {
  const text =
    '# nameserver 9.9.9.9\nnameserver 192.0.2.1\nnameserver ::1\n nameserver 192.0.2.2 \n';
  expect(resolversIn(text).map(({ address }) => address)).toEqual(['192.0.2.1', '192.0.2.2']);
});
