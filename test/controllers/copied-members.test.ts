// What a restore and a verification do about members that know each other.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { linkSecret } from '../../src/core/api/multicluster/link-secret.ts';
import { configMaps, secrets, statefulSets } from '../../src/core/api/resources.ts';
import { backup, openCluster, restore } from '../../src/index.ts';
import {
  buildApplication,
  etcdWith,
  LONG_NODE,
  rabbitWith,
  type Layout,
} from '../../src/tools/backup/restore/copies/members.fixture.ts';
import type { RestoreOptions } from '../../src/tools/backup/restore/request/restore-options.ts';
import { planRestore } from '../../src/tools/backup/restore/restore.ts';
import { verifyBackup } from '../../src/tools/backup/verify/verify.ts';
import { useCluster } from './control-plane.ts';

// Without the controller of sets there are no PVCs, so no helper pod is needed.
const cluster = useCluster({ controllers: 'serviceaccount' });
const elsewhere = useCluster({ controllers: 'serviceaccount' });
const root = mkdtempSync(join(tmpdir(), 'ordinal-members-'));
afterAll(() => rmSync(root, { recursive: true }));

const SHORT = etcdWith('$(POD).db');
const LONG = etcdWith('$(POD).db.$(NS).svc');

async function backedUp(layout: Layout) {
  const namespace = await cluster.namespace('shop');
  const [set, files] = buildApplication({ ...layout, namespace });
  await cluster.create(configMaps, files!);
  await cluster.create(statefulSets, set as never);
  const source = { from: join(root, namespace), set: 'sts/db' };
  const open = (site = cluster) => ({ ...openCluster({ kubeconfig: site.kubeconfig }), namespace });
  await backup(open(), { to: source.from, set: source.set });
  /** The code of the refusal, or else the messages. */
  const outcomeOf = async (options: Partial<RestoreOptions>, site = cluster) => {
    const messages: string[] = [];
    const warn = (message: string) => void messages.push(message);
    return await planRestore(open(site), { ...source, ...options, warn }).then(
      () => messages.join('\n'),
      (error) => error.code ?? error.stack,
    );
  };
  return { source, open, outcomeOf, namespace };
}

const REFUSED = /^ORD_RESTORE_REACH$/;
const ONE_LINE = /^addresses in volumes are not checked[^\n]*--isolated[^\n]*$/;
const RENAMED = { newName: 'copy' };
const BESIDE = { newNamespace: 'staging' };
const ISOLATED = { ...BESIDE, isolated: true };

test.each<[string, Layout, Partial<RestoreOptions>, RegExp]>([
  ['etcd under another name', SHORT, RENAMED, REFUSED],
  ['that with --may-reach-original', SHORT, { ...RENAMED, mayReachOriginal: true }, /may join/],
  ['etcd with short names', SHORT, BESIDE, ONE_LINE],
  ['etcd with long names', LONG, BESIDE, REFUSED],
  ['etcd with pod IPs', etcdWith('$(IP)'), BESIDE, REFUSED],
  ['etcd with long names, isolated', LONG, ISOLATED, /^warning: .* may not find each other/],
  ['a single etcd', { ...LONG, replicas: 1 }, RENAMED, /^$/],
  [
    'a replica set of MongoDB',
    { image: 'mongo:8', args: ['--replSet=a'] },
    ISOLATED,
    /no reads, if/,
  ],
  ['Consul', { image: 'hashicorp/consul' }, BESIDE, /^warning: the copy may join/],
  ['independent members', {}, RENAMED, ONE_LINE],
  ['independent members, isolated', {}, ISOLATED, /^$/],
  ['RabbitMQ with another node name', rabbitWith(LONG_NODE), BESIDE, /^ORD_RESTORE_NAME$/],
  ['that, isolated', rabbitWith(LONG_NODE), ISOLATED, /^warning: .* would start empty/],
  ['RabbitMQ with the same node name', rabbitWith(), BESIDE, /^$/],
])('a copy of %s', async (_, layout, options, outcome) => {
  expect(await (await backedUp(layout)).outcomeOf(options)).toMatch(outcome);
});

test('a refresh of etcd is refused as a new copy is', async () => {
  const { source, open, outcomeOf, namespace } = await backedUp(LONG);
  const staging = { newNamespace: `${namespace}-staging` };
  await restore(open(), { ...source, ...staging, mayReachOriginal: true });
  expect(await outcomeOf({ ...staging, inPlace: true })).toMatch(REFUSED);
});

test('a verification without isolation is refused where a copy is', async () => {
  const { source, open } = await backedUp(LONG);
  await expect(verifyBackup(open(), { ...source, withoutIsolation: true })).rejects.toMatchObject({
    code: 'ORD_VERIFY_ISOLATION',
    message: expect.stringContaining('could join the original'),
  });
});

test('a copy in another cluster is allowed until that cluster is linked', async () => {
  const { outcomeOf } = await backedUp(LONG);
  expect(await outcomeOf(BESIDE, elsewhere)).toContain('addresses in volumes are not checked');
  const api = { server: 'https://original.invalid', token: 'unused' };
  await elsewhere.create(secrets, linkSecret({ name: 'original', ownName: 'other', api }));
  expect(await outcomeOf(BESIDE, elsewhere)).toMatch(REFUSED);
});
