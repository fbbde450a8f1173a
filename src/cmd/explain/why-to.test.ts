import { expect, test } from 'vitest';
import { parseDestination } from './why-to.ts';

test.each([
  ['svc/db:5432', ['Service', 'db', 5432, undefined]],
  ['service/db:sql', ['Service', 'db', 'sql', undefined]],
  ['svc/db', ['Service', 'db', undefined, undefined]],
  ['pod/db-0:53/udp', ['Pod', 'db-0', 53, 'UDP']],
  ['198.51.100.7:443/TCP', ['Address', '198.51.100.7', 443, 'TCP']],
])('--to %s is parsed into kind, name, port and protocol', (text, parts) => {
  const { kind, name, port, protocol } = parseDestination(text);
  expect([kind, name, port, protocol]).toEqual(parts);
});

test.each(['', 'db:5432', 'sts/db:80', 'svc/db:0', 'svc/db:65536', 'svc/db:80/icmp', 'svc/..'])(
  '--to "%s" is refused',
  (text) => expect(() => parseDestination(text)).toThrow('is not a valid destination'),
);
