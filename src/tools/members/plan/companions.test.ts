import { expect, test } from 'vitest';
import type { Container } from '../../../core/api/generated/types.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { partsOfDatabase, replicaSetsOf, voterRoleOf, watcherOfPrimary } from './companions.ts';
import { membershipOf } from './membership.ts';
import { watcherOf } from './sentinels.ts';

function setOf(name: string, ...containers: Partial<Container>[]): AnySet {
  const labels = { app: name };
  const spec = { containers: containers.map((rest, at) => ({ name: `c${at}`, ...rest })) };
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { namespace: 'shop', name },
    spec: {
      replicas: 2,
      serviceName: name,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec },
    },
  };
}

const serviceOf = (name: string, app = name) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { namespace: 'shop', name },
  spec: { selector: { app } },
});
const SERVICES = [serviceOf('db'), serviceOf('writes', 'db'), serviceOf('cache')];
const running = (image: string, script: string) => ({ image, command: ['sh', '-c', script] });
const REDIS = { image: 'redis:7' };
const sentinel = (primary: string, before = '') =>
  running(
    'redis:7',
    `${before}\necho sentinel monitor m ${primary} 6379 1 >s.conf\nredis-sentinel s.conf`,
  );

test.each([
  ['mariadb:11', 'mariadbd --wsrep-cluster-address=gcomm://db', true],
  ['mariadb:11', 'mariadbd --wsrep-cluster-address=gcomm://writes.shop.svc', true],
  ['mariadb:11', 'ips=$(getent hosts db)\nmariadbd --wsrep-cluster-address=gcomm://$ips', true],
  ['redis:7', 'redis-server --replicaof $(redis-cli -h watch -p 26379 role)', true],
  ['app', 'serve --join=db:7000', true],
  ['mariadb:11', 'mariadbd --datadir /var/db --wsrep-cluster-name db', false],
  ['redis:7', 'port() { echo 26379; }; redis-server --replicaof db 6379', false],
  ['app', 'serve --url http://db:80 --sentinel watch:26379', false],
  ['app', 'serve --join=cache:7000 --name db', false],
  ['app', 'serve --join=db.other:7000', false],
])('members of %s that run `%s` depend on each other: %s', (image, script, depends) => {
  const { dependence } = membershipOf(setOf('db', running(image, script)), SERVICES);
  expect(dependence !== undefined).toBe(depends);
});

test.each([
  ['a member', sentinel('db-0.db'), true],
  ['the Service', sentinel('db'), true],
  ['another Service of the set', sentinel('writes.shop.svc'), true],
  ['an address behind the Service', sentinel('$ip', 'ip=$(getent ahostsv4 db)'), true],
  ['an address from nowhere', sentinel('$1'), false],
  ['an address behind another Service', sentinel('$ip', 'ip=$(getent hosts cache)'), undefined],
  ["another set's member", sentinel('cache-0.cache'), undefined],
  ['a namesake in another namespace', sentinel('db-0.db.other'), undefined],
  ['its own pod', sentinel('127.0.0.1'), undefined],
])('a Sentinel that monitors %s names the set: %s', (_, container, namesSet) => {
  const watcher = watcherOf(setOf('db', REDIS), [setOf('watch', container)], SERVICES);
  expect(watcher?.namesSet).toBe(namesSet);
});

test.each([
  ['Sentinels', setOf('watch', sentinel('db'))],
  [undefined, setOf('db', REDIS, sentinel('db-0.db'))],
  [undefined, setOf('db', sentinel('db-0.db', 'redis-server &'))],
  ['arbiters', setOf('db-arbiter', { image: 'mongo:8' })],
  ['arbiters', setOf('vote', running('galera', 'garbd -a gcomm://db'))],
  [undefined, setOf('arbiter', { image: 'app' })],
])('the members of a set only vote or watch as %s (%#)', (role, set) => {
  expect(voterRoleOf(set, [])).toBe(role);
});

test('a primary has the sets that replicate from it, and no client or other replica', () => {
  const others = [
    setOf('read', running('redis:7', 'redis-server --replicaof writes 6379')),
    setOf('foreign', running('redis:7', 'redis-server --replicaof cache 6379')),
    setOf('client', running('app', 'PRIMARY_HOST=db serve')),
  ];
  expect(replicaSetsOf(setOf('db', REDIS), others, SERVICES)).toEqual([others[0]]);
});

const replicaOf = (host: string) => running('redis:7', `redis-server --replicaof ${host} 6379`);

test.each([
  ['db-0.db.shop.svc.cluster.local', 'watch'],
  ['writes', 'watch'],
  ['middle-0.middle', 'watch'],
  ['both-0.both', 'both'],
  ['cache', undefined],
  ['db-0.db.other', undefined],
  ['read-0.read', undefined],
  ['circle-0.circle', undefined],
])('the replicas of %s are watched by the Sentinel in %s', (host, name) => {
  const set = setOf('read', replicaOf(host));
  const sentinels = [setOf('watch', sentinel('db-0.db'))];
  const workloads = [
    set,
    setOf('db', REDIS),
    setOf('cache', REDIS),
    setOf('middle', replicaOf('db-0.db')),
    setOf('circle', replicaOf('read-0.read')),
    setOf('both', REDIS, sentinel('127.0.0.1')),
    ...sentinels,
  ];
  const watcher = watcherOfPrimary(set, { workloads, sentinels }, SERVICES);
  expect(watcher?.object.metadata.name).toBe(name);
});

const rolesFrom = (name: string, workloads: AnySet[]) =>
  partsOfDatabase(
    workloads.find((set) => set.metadata.name === name)!,
    { workloads, objects: SERVICES },
  )
    .map(({ workload, role }) => `${workload.metadata.name} ${role}`)
    .toSorted();

test.each(['db', 'read', 'far'])('a database has the same parts from %s', (name) => {
  const workloads = [
    setOf('db', REDIS),
    setOf('read', replicaOf('writes')),
    setOf('far', replicaOf('read-0.read')),
    setOf('watch', sentinel('db', 'echo sentinel monitor other cache 6379 1')),
    setOf('cache', REDIS),
    setOf('client', running('app', 'PRIMARY_HOST=db serve')),
  ];
  expect(rolesFrom(name, workloads)).toEqual([
    'db primary',
    'far replicas',
    'read replicas',
    'watch Sentinels',
  ]);
});

test('an arbiter is a part of the database that it names, and a set that dumps it is none', () => {
  const workloads = [
    setOf('db', { image: 'mariadb:11' }),
    setOf('vote', running('own', 'garbd -a gcomm://db')),
    setOf('elsewhere', running('own', 'garbd -a gcomm://cache')),
    setOf('dump', running('mariadb:11', 'SOURCE_HOST=db mariadb-dump')),
  ];
  expect(rolesFrom('db', workloads)).toEqual(['db primary', 'vote arbiters']);
});

test('the members of Patroni depend on each other if it starts through args', () => {
  const set = setOf('db', { image: 'postgres', args: ['patroni', '/etc/db.yml'] });
  expect(membershipOf(set, []).dependence).toMatch(/Patroni/);
});
