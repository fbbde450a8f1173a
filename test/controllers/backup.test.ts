// Backups by a program: it gets results, and errors that it can tell apart.
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { backup, openCluster, restore } from '../../src/index.ts';
import { configMaps } from '../../src/api/resources.ts';
import { ordinalSets } from '../../src/api/ordinal/any-set.ts';
import { useCluster } from './control-plane.ts';

const cluster = useCluster({});
const to = mkdtempSync(join(tmpdir(), 'ordinal-program-'));
afterAll(() => rmSync(to, { recursive: true }));

test('a program keeps what is there, and makes it again', async () => {
  const namespace = await cluster.namespace('kept');
  const name = { namespace, name: 'settings' };
  await cluster.create(configMaps, { metadata: name, data: { colour: 'blue' } });
  const open = openCluster({ kubeconfig: cluster.kubeconfig, namespace });
  const kept = await backup(open, { to });
  expect(kept).toMatchObject({ name: expect.stringMatching(/-all$/) as string, bytes: 0 });
  expect(kept.objects).toBeGreaterThan(0);

  const again = await restore(open, { from: to });
  expect(again).toMatchObject({ backup: kept.name, made: 0 });
  await cluster.client.resource(configMaps).delete(name);
  expect(await restore(open, { from: join(to, kept.name) })).toMatchObject({ made: 1 });
  expect((await cluster.client.resource(configMaps).get(name)).data).toEqual({ colour: 'blue' });

  // Whoever stopped it before it began gets nothing made, and nothing kept.
  const signal = AbortSignal.abort(new Error('stopped'));
  await cluster.client.resource(configMaps).delete(name);
  await expect(restore(open, { from: to, signal })).rejects.toThrow('stopped');
  await expect(cluster.client.resource(configMaps).get(name)).rejects.toThrow('not found');
  await expect(backup(open, { to, signal })).rejects.toThrow('stopped');
  expect(readdirSync(to)).toEqual([kept.name]);

  await expect(backup(open, { to, set: 'sts/none' })).rejects.toMatchObject({
    code: 'ORD_BACKUP_WHAT',
  });
});

test('a backup says that it lacks the members of a set in other clusters', async () => {
  const namespace = await cluster.namespace('divided');
  const labels = { app: 'db' };
  const spec = {
    clusters: [{ context: 'a', ordinals: '0-9' }],
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'db' }] } },
  };
  await cluster.create(ordinalSets, { metadata: { namespace, name: 'db' }, spec });
  const said: string[] = [];
  const open = openCluster({ kubeconfig: cluster.kubeconfig, namespace });
  await backup(open, { to, set: 'oset/db', warn: (text) => said.push(text) });
  expect(said).toEqual([expect.stringContaining('db has members in other clusters')]);
});
