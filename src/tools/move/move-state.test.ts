import { expect, test } from 'vitest';
import { notFound } from '../../core/api/meta/status-error.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { MOVE_ANNOTATION } from '../../core/api/ordinal/move-record.ts';
import { statefulSets } from '../../core/api/resources.ts';
import { createClient } from '../../core/client/create-client.ts';
import type { Transport } from '../../core/client/transport.ts';
import { readMoveState } from './move-state.ts';
import { setWith } from './plan/views.fixture.ts';

function siteWith(name: string, set: AnySet | undefined) {
  const request = async () => set ?? Promise.reject(notFound(statefulSets, 'web'));
  return { name, client: createClient({ request } as unknown as Transport) };
}

function between(source: AnySet | undefined, target: AnySet | undefined, isBack = false) {
  const name = { kind: 'StatefulSet', namespace: 'default', name: 'web' };
  return readMoveState({ from: siteWith('a', source), to: siteWith('b', target), name, isBack });
}

function homeWith(atHome: number) {
  const record = { to: 'b', awayUid: 'away', own: { replicas: 3 }, shared: [], atHome };
  return setWith({}, { annotations: { [MOVE_ANNOTATION]: JSON.stringify(record) } });
}
const away = setWith({}, { uid: 'away' });

test('a move in progress is detected from either cluster', async () => {
  expect(await between(homeWith(2), away)).toMatchObject({ type: 'under-way', goal: 'away' });
  expect(await between(away, homeWith(2), true)).toMatchObject({ type: 'under-way', goal: 'home' });
});

test('a move whose target set is missing can be abandoned only if no member has moved', async () => {
  expect(await between(undefined, homeWith(3), true)).toMatchObject({ type: 'deserted' });
  await expect(between(undefined, homeWith(2), true)).rejects.toThrow(
    'does not have the target set',
  );
});

test('an unrelated set with the same name is not mistaken for the target of the move', async () => {
  await expect(between(homeWith(2), setWith({}, { uid: 'other' }))).rejects.toThrow(
    'does not have the target set',
  );
});

test('a damaged move record, the same cluster as source and target, and --back without a move are refused', async () => {
  await expect(between(homeWith(4), away)).rejects.toThrow('is damaged');
  await expect(between(away, away)).rejects.toThrow('the same cluster');
  await expect(between(away, undefined, true)).rejects.toThrow('no move to reverse');
});
