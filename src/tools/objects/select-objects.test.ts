import { expect, test } from 'vitest';
import { fullName } from '../../core/client/object-words.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { asTable } from './read-table.ts';
import { selectByArguments } from './select-objects.ts';

/** In the order of the older discovery, which sorts custom groups by version. */
const SERVED: Record<string, object[]> = {
  'networking.k8s.io/v1': [{ name: 'networkpolicies', kind: 'NetworkPolicy' }],
  'velero.io/v1': [{ name: 'backups', kind: 'Backup', shortNames: ['volume'] }],
  'calico.org/v1': [{ name: 'networkpolicies', kind: 'NetworkPolicy' }],
  'longhorn.io/v1beta2': [
    { name: 'backups', kind: 'Backup' },
    { name: 'volumes', kind: 'LonghornVolume', singularName: 'volume' },
  ],
};

async function request({ path }: { path: string }) {
  if (path === '/apis')
    return {
      groups: Object.keys(SERVED).map((groupVersion) => ({ versions: [{ groupVersion }] })),
    };
  const resources = SERVED[path.slice('/apis/'.length)] ?? [];
  return {
    resources: resources.map((resource) => ({ ...resource, namespaced: true, verbs: ['list'] })),
  };
}

async function kindOf(type: string, isChange: boolean) {
  const cluster = { client: { transport: { request } }, namespace: 'a' } as unknown as OpenCluster;
  const [selection] = await selectByArguments(cluster, [type, 'x'], { isChange });
  return fullName(selection!.resource);
}

test.each([
  ['backups.velero.io', 'backups.velero.io'],
  ['backup.velero', 'backups.velero.io'],
  ['volume', 'volumes.longhorn.io'],
  ['networkpolicy', 'networkpolicies.networking.k8s.io'],
])('the type %s means %s', async (type, meant) => {
  expect(await kindOf(type, true)).toBe(meant);
});

test('a type of several custom groups is read from the first by name, and never changed', async () => {
  expect(await kindOf('backup', false)).toBe('backups.longhorn.io');
  await expect(kindOf('backup', true)).rejects.toMatchObject({
    action: expect.stringContaining('backups.longhorn.io, backups.velero.io'),
  });
});

test('the objects of a server that prints no tables are listed by name', () => {
  const object = { kind: 'Thing', metadata: { name: 'a' } };
  for (const answer of [object, { kind: 'ThingList', metadata: {}, items: [object] }])
    expect(asTable(answer).rows?.map(({ cells }) => cells[0])).toEqual(['a']);
});
