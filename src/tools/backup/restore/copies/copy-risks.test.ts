import { expect, test } from 'vitest';
import { membershipOf } from '../../../members/plan/membership.ts';
import { inNamespace, renameSet } from '../../objects/renamed-objects.ts';
import { copiedSetsOf, emptyStartOf, joinRiskOf } from './copy-risks.ts';
import {
  buildApplication,
  etcdWith,
  LONG_NODE,
  rabbitWith,
  type Layout,
} from './members.fixture.ts';

function ask(layout: Layout) {
  const objects = buildApplication(layout);
  return membershipOf(objects[0], objects);
}

function copyOf(layout: Layout, target: 'name' | 'namespace') {
  const stored = buildApplication(layout);
  const copies =
    target === 'name'
      ? renameSet(stored, { set: stored[0], name: 'copy' })
      : inNamespace(stored, 'staging');
  const wanted = copies.map((object, index) => ({ object, original: stored[index]! }));
  return copiedSetsOf(wanted, stored)[0]!;
}

const etcd = (file: string): Layout => ({ image: 'etcd', command: ['sh', '/files/file'], file });
const sentinel = (path: string, file = ''): Layout => ({
  image: 'redis:7',
  command: ['redis-server', path, '--sentinel'],
  file,
});
const KVROCKS = { image: 'apache/kvrocks', file: 'cluster-enabled yes' };
const BY_NAME = 'sentinel announce-hostnames yes\nsentinel monitor main db-0.db 6379 2';

test.each<[string, Layout]>([
  ['a variable for the domain', { command: ['sh', '-c', 'join db-0.$DOMAIN'] }],
  ['a variable', { env: [{ name: 'SEEDS', value: 'db-0.db' }] }],
  ['a mounted ConfigMap with CRLF', { file: 'a: b\r\npeers:\r\n  - db-0.db.shop.svc\r\n' }],
  ['a loop', { file: 'for i in 0 1 2; do peers="$peers db-$i.db"; done' }],
  ["the set's name from the host name", { file: 'join ${HOSTNAME%-*}-0.db' }],
  ['a domain from a command', { file: 'd=$(cat /etc/domain)\njoin db-0.$d' }],
  ['a very long line', { file: `${'x '.repeat(9000)} db-0.db db-1.db` }],
  ['a range', { args: ['http://db-{0...2}.db/data'] }],
  ['a Service for each member', { args: ['--peer=db-1:7000'] }],
  ['a database with a quorum', { image: 'zookeeper:3.9' }],
  [
    'a list that Redis includes',
    { image: 'redis:7', args: ['--include', '/files/file'], file: 'a db-0.db\nb db-1.db' },
  ],
  ['a script that promotes', { file: 'ping db-0.db || redis-cli replicaof no one' }],
  ['a list that an unknown program may read', { file: 'a: [db-0.db, db-1.db]' }],
  ['Patroni', { image: 'patroni' }],
])('members depend on each other by %s', (_, layout) => {
  expect(ask(layout).dependence).toBeDefined();
  expect(ask({ ...layout, replicas: 1 }).dependence).toBeUndefined();
});

test.each<[string, Layout]>([
  ['nothing', {}],
  ['only their own name', { args: ['--url=http://$(POD).db.$(NS).svc'] }],
  ['their own ordinal', { file: 'n=${HOSTNAME##*-}; serve db-$n.db' }],
  ['a comment', { file: '# replicaof db-0.db 6379' }],
  ['files that are named after them', { args: ['/certs/db-0.db', 'db-0.pem'] }],
  ["another set's members", { args: ['--source=cache-db-0.cache:6379'] }],
  ['a comparison with their name', { file: '[ $HOSTNAME = db-0 ] && seed' }],
  ['a client of Sentinel', { args: ['--sentinel', 'redis-sentinel', '--verbose'] }],
  ['a fixed primary', { env: [{ name: 'PRIMARY', value: 'db-0.db' }] }],
  ['a neighbour to clone', { file: 'clone db-$(($n-1)).db; follow db-0.db' }],
  ['a file that PostgreSQL never opens', { image: 'postgres:17', file: '[db-0.db, db-1.db]' }],
  [
    'a variable that it never reads',
    { image: 'postgres:17', env: [{ name: 'URL', value: 'db-0.db,db-1.db' }] },
  ],
  [
    "a client's name for a replica set",
    { image: 'bitnami/mongodb:8', args: ['--replicasetstatus'] },
  ],
  ['a cluster of Kvrocks, which has no failover', KVROCKS],
  ['plain Redis', { image: 'redis:7' }],
  ['mongod without a replica set', { image: 'mongo:8' }],
  ['single nodes', { image: 'elasticsearch:9', env: [{ name: 'type', value: 'single-node' }] }],
])('members with %s are independent', (_, layout) => {
  expect(ask(layout).dependence).toBeUndefined();
});

test.each<[string, string, Layout]>([
  ['short', 'the Service', etcdWith('$(POD).db')],
  [
    'short',
    'a Service with the name of the namespace',
    { ...etcdWith('$(POD).db'), namespace: 'db' },
  ],
  [
    'short',
    'a pod IP that is only listened on',
    etcdWith('$(POD).db', '--listen-peer-urls=http://$(IP):2380'),
  ],
  [
    'short',
    'long names for clients',
    etcdWith('$(POD).db', '--advertise-client-urls', 'http://$(POD).db.$(NS).svc'),
  ],
  ['qualified', 'the namespace', etcdWith('$(POD).db.shop.svc')],
  [
    'qualified',
    'a namespace that is named like a setting',
    { ...etcdWith('$(POD).db.$(NS)'), namespace: 'metrics' },
  ],
  ['qualified', 'a variable', etcdWith('$(POD).db.$(NS)')],
  [
    'qualified',
    'a shell variable',
    etcd('d="db.${NS}.svc"\netcd --initial-cluster a=http://db-0.$d'),
  ],
  [
    'qualified',
    'hostname -f',
    etcd('etcd --initial-advertise-peer-urls http://$(hostname -f):2380'),
  ],
  [
    'qualified',
    "the token's namespace",
    etcd('n=$(cat /run/secrets/kubernetes.io/serviceaccount/namespace)\npeer=db-0.db.$n'),
  ],
  ['pod-ip', 'the downward API', etcdWith('$(IP)')],
  [
    'pod-ip',
    'hostname -i',
    etcd('ip=$(hostname -i)\netcd \\\n --initial-advertise-peer-urls "http://${ip}:2380"'),
  ],
  ['pod-ip', "Sentinel's default", sentinel('/data/sentinel.conf')],
  ['short', "Sentinel's host names", sentinel('/data/sentinel.conf', BY_NAME)],
  ['unknown', 'hidden settings', { image: 'mongo:8', args: ['--replSet', 'rs0'] }],
])('stored addresses are %s with %s', (form, _, layout) => {
  expect(ask(layout).addresses?.form).toBe(form);
});

test('a set that is scaled to zero has the members of its PVCs', () => {
  const objects = buildApplication({ ...etcdWith('$(POD).db'), replicas: 0 });
  const claims = ['data-db-0', 'data-db-1'].map((name) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace: 'shop', name },
  }));
  expect(membershipOf(objects[0], [...objects, ...claims]).addresses).toBeDefined();
});

test('variables that double themselves stay small', () => {
  const file = `peers=db-0.db\na=db-0.db\n${'a=$a$a\n'.repeat(60)}`;
  expect(ask({ file }).dependence).toBeDefined();
});

test.each<[string, Layout, string, string]>([
  ['etcd with short names', etcdWith('$(POD).db'), 'certain', 'none'],
  ['etcd with the namespace', etcdWith('$(POD).db.$(NS)'), 'certain', 'certain'],
  ['a single etcd', { ...etcdWith('$(POD).db.$(NS)'), replicas: 1 }, 'none', 'none'],
  [
    'a replica set with unknown names',
    { image: 'mongo:8', args: ['--replSet=a'] },
    'certain',
    'possible',
  ],
  ['Sentinel with its file on the PVC', sentinel('/data/sentinel.conf'), 'certain', 'certain'],
  [
    'Sentinel in an unknown image',
    { ...sentinel('/data/sentinel.conf'), image: 'app' },
    'certain',
    'certain',
  ],
  ['a Redis cluster', { image: 'redis', args: ['--cluster-enabled', 'yes'] }, 'certain', 'certain'],
  ['a cluster of Kvrocks', KVROCKS, 'possible', 'possible'],
  ['Sentinel with its file elsewhere', sentinel('/tmp/sentinel.conf'), 'possible', 'possible'],
  [
    'Consul, of which only the documentation is known',
    { image: 'hashicorp/consul' },
    'possible',
    'possible',
  ],
])('the risk that a copy of %s joins its original', (_, layout, underName, inOtherNamespace) => {
  const risks = (['name', 'namespace'] as const).map((target) => {
    const risk = joinRiskOf(copyOf(layout, target));
    return risk ? (risk.isCertain ? 'certain' : 'possible') : 'none';
  });
  expect(risks).toEqual([underName, inOtherNamespace]);
});

test.each<[string, Record<string, string>, boolean, boolean]>([
  ['the default', {}, true, false],
  ['the long default', { RABBITMQ_USE_LONGNAME: 'true' }, true, true],
  ['the namespace', LONG_NODE, true, true],
  ["Bitnami's variable", { RABBITMQ_NODE_NAME: 'rabbit@$(POD).db.$(NS)' }, true, true],
  ['a fixed host', { RABBITMQ_NODENAME: 'rabbit@localhost', NODE_NAME: '$(POD)' }, false, false],
  ['the pod IP', { RABBITMQ_NODENAME: 'rabbit@$(IP)' }, true, true],
])(
  'whether a copy of RabbitMQ starts empty, with %s in its node name',
  (_, variables, ...wanted) => {
    const texts = (['name', 'namespace'] as const).map((target) =>
      emptyStartOf(copyOf(rabbitWith(variables), target)),
    );
    expect(texts.map((text) => text !== undefined)).toEqual(wanted);
  },
);

test('a node name from a Secret is not printed', () => {
  const stored = buildApplication({ ...rabbitWith(), envFrom: [{ secretRef: { name: 'db' } }] });
  const data = { RABBITMQ_NODENAME: btoa('hidden') };
  stored.push({ ...stored[1]!, kind: 'Secret', data } as never);
  const copies = renameSet(stored, { set: stored[0], name: 'copy' });
  const wanted = copies.map((object, index) => ({ object, original: stored[index]! }));
  expect(emptyStartOf(copiedSetsOf(wanted, stored)[0]!)).toMatch(/node name, which changes$/);
});
