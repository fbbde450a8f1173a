import { beforeEach, expect, it } from 'vitest';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { seededRandom } from '../../../core/base/random.ts';
import { NO_TRAFFIC, type PortTraffic } from './plan/traffic.ts';
import { ServiceTable } from './service-table.ts';

const DOOR = { address: '10.96.5.5', port: 80 };
const targets = [2, 3, 4].map((number) => ({ address: `10.244.0.${number}`, port: 8080 }));
let clock: ManualClock;
let table: ServiceTable;

beforeEach(() => {
  clock = new ManualClock();
  table = new ServiceTable({ clock, random: seededRandom(1) });
});

const serve = (changes: Partial<PortTraffic> = {}) => {
  const port: PortTraffic = {
    name: 'shop/web/http',
    protocol: 'tcp',
    inside: [DOOR],
    outside: [],
    targets,
    ...changes,
  };
  table.replace('Service shop/web', { virtual: [DOOR.address], ports: [port] });
};

/** All who are given to a client that comes `times` times. */
const given = (client = '10.244.0.9', times = 50) => {
  const port = table.find('tcp', DOOR);
  const all = Array.from(
    { length: times },
    () => (port && table.choose(port, client)?.address) ?? 'nobody',
  );
  return [...new Set(all)].sort();
};

it('the table returns each endpoint in turn, and forgets a removed Service', () => {
  serve();
  expect(given()).toEqual(['10.244.0.2', '10.244.0.3', '10.244.0.4']);
  expect([table.find('udp', DOOR), table.has(DOOR.address)]).toEqual([undefined, true]);
  table.replace('Service shop/web', NO_TRAFFIC);
  expect([table.find('tcp', DOOR), table.has(DOOR.address)]).toEqual([undefined, false]);
});

it('a client keeps its endpoint until the affinity times out or the endpoint is removed', () => {
  serve({ affinitySeconds: 60 });
  const [first] = given();
  expect(given()).toEqual([first]);
  const others = targets.filter(({ address }) => address !== first);
  serve({ affinitySeconds: 60, targets: others });
  expect(given()).toHaveLength(1);
  expect(given()).not.toEqual([first]);
  const seen = new Set(
    Array.from({ length: 20 }, () => {
      clock.advance(61_000);
      return given('10.244.0.9', 1)[0];
    }),
  );
  expect(seen.size).toBe(2);
});

it("a node-local traffic policy selects only endpoints on the client's node", () => {
  serve({ near: [{ from: '10.244.1.0/24', targets: targets.slice(0, 1) }] });
  expect(given('10.244.1.9')).toEqual(['10.244.0.2']);
  expect(given('10.244.0.9')).toEqual(['nobody']);
});
