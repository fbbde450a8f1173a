import { expect, test } from 'vitest';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { membershipOf } from '../../../members/plan/membership.ts';
import { inNamespace } from '../../objects/renamed-objects.ts';
import { buildApplication, rabbitWith } from './members.fixture.ts';
import { isSameButForAddresses, withOwnAddresses } from './own-addresses.ts';

const objectOf = (kind: string, name: string, fields: object): KubernetesObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { namespace: 'shop', name },
  ...fields,
});
const HEADLESS = objectOf('Service', 'db', { spec: { clusterIP: 'None' } });
const WEB = objectOf('Service', 'web', { spec: {} });
/** It is in the backup, but is not copied. */
const QUEUE = objectOf('Service', 'queue', { spec: {} });

function copyOf(objects: KubernetesObject[], { keepsOthers = false, to = 'staging' } = {}) {
  const originals = [...objects, HEADLESS, WEB];
  const wanted = inNamespace(originals, to).map((object, index) => ({
    object,
    original: originals[index]!,
  }));
  return withOwnAddresses(wanted, { stored: [...originals, QUEUE], keepsOthers });
}

function textInCopy(text: string, options = {}) {
  const [copy] = copyOf([objectOf('ConfigMap', 'settings', { data: { text } })], options);
  return (copy!.object as { data?: { text: string } }).data?.text;
}

test.each([
  'redis.shop.svc.cluster.local',
  'postgres://app@db-0.db.shop.svc:5432/orders',
  'amqp://app:rabbit@queue.shop.svc',
  'http://web.shop/orders http://web.shop:80',
  'hosts: ["db-0.db.shop", "db-1.db.shop"]',
  'psql -h $(POD).db.shop -U app',
  'queue.shop',
  'redis%3A%2F%2Fweb.shop%3A6379 app%40web.shop',
  'redis-cli -hweb.shop',
  String.raw`"a\nweb.shop\nredis:\/\/web.shop"`,
  '${NAME}.shop.svc.${DOMAIN}',
  'search shop.svc.cluster.local',
])("%s becomes the copy's", (text) => {
  expect(textInCopy(text)).toBe(text.replaceAll('shop', 'staging'));
});

test.each([
  'db.myshop.svc db.shop-eu.svc db.other.svc shop.other.svc',
  'https://web.shop.example.com https://www.web.shop https://example.shop',
  'database: shop',
  'web.shop: true\ndb.shop=1',
  'include /etc/web.shop',
  'db.shop.find()',
  'NS=shop\ndb.$ns.svc',
  'rabbitmqctl -n rabbit@db-0.db.shop.svc status',
  'NS=shop\nNS=infra\ndb.$NS.svc',
])('%s stays', (text) => expect(textInCopy(text)).toBe(text));

test('a variable that spells the namespace out is replaced only in names', () => {
  expect(textInCopy('NS="shop"\npsql -h db.${NS}.svc -d $NS')).toBe(
    'NS="shop"\npsql -h db.staging.svc -d $NS',
  );
});

test('a copy that may reach the original keeps the Services that it does not have', () => {
  expect(textInCopy('db-0.db.shop.svc queue.shop.svc other.shop.svc', { keepsOthers: true })).toBe(
    'db-0.db.staging.svc queue.shop.svc other.shop.svc',
  );
});

test.each([false, true])('case, escapes and options hide no name (%s)', (keepsOthers) => {
  const text = String.raw`WEB.SHOP.SVC.CLUSTER.LOCAL Web.Shop.svc -hweb.shop.svc a\nweb.shop.svc`;
  expect(textInCopy(text, { keepsOthers })).toBe(text.replaceAll(/shop/gi, 'staging'));
});

test("a copy's Secret differs from the original's only if more than an address does", () => {
  const secretOf = (url: string) => ({
    apiVersion: 'v1' as const,
    kind: 'Secret' as const,
    metadata: { namespace: 'staging', name: 'login' },
    data: { url: btoa(url) },
  });
  const isSame = (url: string) =>
    isSameButForAddresses([secretOf(url), secretOf('app:one@db.shop.svc')], {
      around: [],
      from: 'shop',
    });
  expect(isSame('app:one@db.staging.svc')).toBe(true);
  expect(isSame('app:two@db.staging.svc')).toBe(false);
});

test('nothing changes in the same namespace', () => {
  expect(textInCopy('db.shop.svc', { to: 'shop' })).toBe('db.shop.svc');
});

test('a Secret changes only in its texts', () => {
  const dataOf = (host: string) => ({
    text: Buffer.from(`# für\n${host}`).toString('base64'),
    binary: Buffer.from('\0db.shop.svc').toString('base64'),
  });
  const [copy] = copyOf([objectOf('Secret', 'login', { data: dataOf('db.shop.svc') })]);
  expect(copy).toMatchObject({ object: { data: dataOf('db.staging.svc') }, hasOwnAddresses: true });
});

test('a pod template changes in what its programs read, but keeps its image', () => {
  const layout = (host: string) => ({
    image: 'registry.shop.svc:5000/app',
    args: [host],
    env: [{ name: 'HOST', value: host }],
    readinessProbe: { tcpSocket: { host, port: 1 } },
  });
  const [copy, files] = copyOf(buildApplication(layout('web.shop.svc')));
  const [expected] = inNamespace(buildApplication(layout('web.staging.svc')), 'staging');
  expect(copy!.object).toEqual(expected);
  expect(files!.hasOwnAddresses).toBeUndefined();
});

test('an ExternalName Service leads to the copy', () => {
  const [copy] = copyOf([objectOf('Service', 'alias', { spec: { externalName: 'db.shop.svc' } })]);
  expect(copy!.object).toMatchObject({ spec: { externalName: 'db.staging.svc' } });
});

test('RabbitMQ keeps a node name that several variables make up', () => {
  const stored = buildApplication(
    rabbitWith({
      SUFFIX: '.db.shop.svc',
      RABBITMQ_NODENAME: 'mq@$(POD)$(SUFFIX)',
      AUTH: 'web.shop',
    }),
  );
  const objects = copyOf(stored).map(({ object }) => object);
  expect(membershipOf(objects[0] as (typeof stored)[0], objects).node?.name).toMatch(
    /\.shop\.svc$/,
  );
  expect(JSON.stringify(objects[0])).toContain('web.staging');
});
