import { expect, test } from 'vitest';
import { uidOf } from '../../api/meta/object.ts';
import { MOVE, MOVER, type MoveRecord } from '../../api/ordinal/move-record.ts';
import { pods } from '../../api/resources.ts';
import { systemClock } from '../../base/clock.ts';
import { ManualClock } from '../../base/manual-clock.ts';
import { seededRandom } from '../../base/random.ts';
import { createClient } from '../../client/create-client.ts';
import { createFakeApi } from '../../client/testing/fake-api.ts';
import { move } from './move.ts';
import { placeholderFor } from './plan/placeholders.ts';
import { shapeOf } from './plan/shape.ts';
import { setWith } from './plan/views.fixture.ts';
import type { PodOperations } from './pod-operations.ts';
import { changeSet, placeOf, setsAt } from './site.ts';

const name = { kind: 'StatefulSet', namespace: 'default', name: 'web' };
const own = { replicas: 1 };

function siteOf(context: string, seed: number) {
  const api = createFakeApi({ clock: new ManualClock(), random: seededRandom(seed) });
  return { name: context, client: createClient(api.transport), api };
}

test.each<[string, Partial<MoveRecord>]>([
  ['with the member at home', {}],
  ['while it ends a reversed move', { isEnding: true }],
])('a command that is suspended %s deletes no pod of its successor', async (_, state) => {
  const [from, to] = [siteOf('a', 1), siteOf('b', 2)];
  const gated = { spec: { containers: [], schedulingGates: [{ name: 'ordinal.dev/moved' }] } };
  const empty = { ...shapeOf(name.kind, own, []), ...(state.isEnding && { template: gated }) };
  const away = await setsAt(to, name).create(setWith(empty));
  const record = { to: 'b', awayUid: uidOf(away), own, atHome: 1, shared: [], isAtOnce: false };
  const annotations = { [MOVE]: JSON.stringify({ ...record, ...state }) };
  await setsAt(from, name).create(setWith(shapeOf(name.kind, own, [0]), { annotations }));

  // Between its reads of the sets and of the pods, another command moves the member away.
  from.api.beforeRequest = async ({ path }) => {
    if (!path.endsWith('/pods')) return;
    from.api.beforeRequest = undefined;
    const home = await setsAt(from, name).get(placeOf(name));
    const moved = { [MOVE]: JSON.stringify({ ...record, atHome: 0 }), [MOVER]: 'successor' };
    await changeSet(from, home, { annotations: moved });
    await from.client.resource(pods).create(placeholderFor(home, 0));
  };
  const moving = move(
    { from, to, name, isBack: false },
    {
      operations: { fence: async () => true } as unknown as PodOperations,
      clock: systemClock,
      mover: 'suspended',
      signal: new AbortController().signal,
      timeoutMs: 60_000,
      warn: () => {},
      tell: () => {},
    },
  );

  await expect(moving).rejects.toMatchObject({ code: 'ORD_MOVE_BUSY' });
  expect(from.api.list(pods).map(({ metadata }) => metadata.name)).toEqual(['web-0']);
});
