import { expect, test } from 'vitest';
import { isConflict, statusError } from '../../core/api/meta/status-error.ts';
import { PLACEHOLDER_FOR_ANNOTATION } from '../../core/api/ordinal/move-record.ts';
import { statefulSets } from '../../core/api/resources.ts';
import { ManualClock } from '../../core/base/manual-clock.ts';
import { seededRandom } from '../../core/base/random.ts';
import { createClient } from '../../core/client/create-client.ts';
import { createFakeApi } from '../../core/client/testing/fake-api.ts';
import { beginMove } from './begin.ts';
import { setWith } from './plan/views.fixture.ts';
import type { PodOperations } from './pod-operations.ts';
import { objectNameOf, setClientOf } from './site.ts';

const name = { kind: 'StatefulSet', namespace: 'default', name: 'web' };

function siteOf(context: string, seed: number) {
  const api = createFakeApi({ clock: new ManualClock(), random: seededRandom(seed) });
  return { name: context, client: createClient(api.transport), api };
}

/** The target has an empty set, which disappears just before the first write of the move to it. */
async function withVanishingSet(annotations: Record<string, string>) {
  const route = { from: siteOf('a', 1), to: siteOf('b', 2), name };
  const { from, to } = route;
  const set = await setClientOf(from, name).create(setWith({}));
  await setClientOf(to, name).create(setWith({ replicas: 0 }, { annotations }));
  to.api.beforeRequest = async ({ method, path }) => {
    if (method === 'GET' || !path.endsWith('/statefulsets/web')) return;
    to.api.beforeRequest = undefined;
    await setClientOf(to, name).delete(objectNameOf(name));
  };
  const operations = { checkAdmission: async () => {} } as unknown as PodOperations;
  const options = { operations, mover: 'test', warn: () => {} };
  return { begin: () => beginMove(route, set, options), sets: () => to.api.list(statefulSets) };
}

test('the move continues if an outdated set is gone before it is deleted', async () => {
  const move = await withVanishingSet({ [PLACEHOLDER_FOR_ANNOTATION]: 'another-uid another-hash' });
  expect(await move.begin()).toBe(false);
  expect(move.sets()).toEqual([]);
  expect(await move.begin()).toBe(true);
  expect(move.sets()).toHaveLength(1);
});

test('a terminal is asked before members move between unlinked clusters, and may decline', async () => {
  const route = { from: siteOf('a', 1), to: siteOf('b', 2), name };
  const set = await setClientOf(route.from, name).create(setWith({}));
  const operations = { checkAdmission: async () => {} } as unknown as PodOperations;
  const questions: string[] = [];
  const confirm = async (question: string) => questions.push(question) > 1;
  const options = { operations, mover: 'test', warn: () => {}, confirm };
  route.to.api.beforeRequest = async ({ path }) => {
    if (path.includes('serviceexports')) throw statusError('NotFound', path);
  };
  await expect(beginMove(route, set, options)).rejects.toThrow('declined');
  expect(questions).toEqual(['Move although the members may not find each other?']);
  expect(route.to.api.list(statefulSets)).toEqual([]);
  expect(await beginMove(route, set, options)).toBe(true);
});

test('a set that is gone before it is patched is a conflict, which the move retries', async () => {
  const move = await withVanishingSet({});
  await expect(move.begin()).rejects.toSatisfy(isConflict);
  expect(await move.begin()).toBe(true);
});
