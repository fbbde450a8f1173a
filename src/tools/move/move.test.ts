import { expect, test } from 'vitest';
import { uidOf, nameOf } from '../../core/api/meta/object.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import {
  MOVE_ANNOTATION,
  MOVE_OWNER_ANNOTATION,
  type MoveRecord,
  MOVED_GATE,
  moveRecordOf,
} from '../../core/api/ordinal/move-record.ts';
import { pods } from '../../core/api/resources.ts';
import { systemClock } from '../../core/base/clock.ts';
import { ManualClock } from '../../core/base/manual-clock.ts';
import { seededRandom } from '../../core/base/random.ts';
import { createClient } from '../../core/client/create-client.ts';
import { createFakeApi } from '../../core/client/testing/fake-api.ts';
import { move } from './move.ts';
import { placeholderPodFor } from './plan/placeholders.ts';
import { specForRunning } from './plan/shape.ts';
import { setWith } from './plan/views.fixture.ts';
import type { PodOperations } from './pod-operations.ts';
import { changeSet, objectNameOf, setClientOf, type MoveCluster } from './site.ts';

const name = { kind: 'StatefulSet', namespace: 'default', name: 'web' };
const own = { replicas: 1 };

function siteOf(context: string, seed: number) {
  const api = createFakeApi({ clock: new ManualClock(), random: seededRandom(seed) });
  return { name: context, client: createClient(api.transport), api };
}

/** A move of one member that is still at home. `meanwhile` runs at its first read of the pods. */
async function suspendedMove(
  state: Partial<MoveRecord>,
  meanwhile: (site: MoveCluster, home: AnySet) => Promise<unknown>,
) {
  const from = siteOf('a', 1);
  const to = siteOf('b', 2);
  const gated = { spec: { containers: [], schedulingGates: [{ name: MOVED_GATE }] } };
  const empty = {
    ...specForRunning(name.kind, own, []),
    ...(state.isEnding && { template: gated }),
  };
  const away = await setClientOf(to, name).create(setWith(empty));
  const record = { to: 'b', awayUid: uidOf(away), own, atHome: 1, shared: [], isAtOnce: false };
  const annotations = { [MOVE_ANNOTATION]: JSON.stringify({ ...record, ...state }) };
  await setClientOf(from, name).create(
    setWith(specForRunning(name.kind, own, [0]), { annotations }),
  );
  from.api.beforeRequest = async ({ path }) => {
    if (!path.endsWith('/pods')) return;
    from.api.beforeRequest = undefined;
    await meanwhile(from, await setClientOf(from, name).get(objectNameOf(name)));
  };
  const options = {
    operations: { fence: async () => true } as unknown as PodOperations,
    clock: systemClock,
    mover: 'suspended',
    signal: new AbortController().signal,
    timeoutMs: 60_000,
    warn: () => {},
    tell: () => {},
  };
  const error = await move({ from, to, name, isBack: false }, options).catch((cause) => cause);
  return { error, pods: from.api.list(pods).map(nameOf) };
}

test.each<[string, Partial<MoveRecord>]>([
  ['with the member at home', {}],
  ['while it ends a reversed move', { isEnding: true }],
])(
  'a move command that is suspended %s deletes no pod after another command has taken over',
  async (_, state) => {
    const outcome = await suspendedMove(state, async (site, home) => {
      const record = JSON.stringify({
        ...(moveRecordOf(home) as MoveRecord),
        isEnding: false,
        atHome: 0,
      });
      await changeSet(site, home, {
        annotations: { [MOVE_ANNOTATION]: record, [MOVE_OWNER_ANNOTATION]: 'successor' },
      });
      await site.client.resource(pods).create(placeholderPodFor(home, 0));
    });
    expect(outcome).toMatchObject({ error: { code: 'ORD_MOVE_BUSY' }, pods: ['web-0'] });
  },
);

test('a suspended move command fails instead of restarting a move that another command has reversed', async () => {
  const { error } = await suspendedMove({}, (site, home) =>
    changeSet(site, home, {
      annotations: { [MOVE_ANNOTATION]: null, [MOVE_OWNER_ANNOTATION]: null },
    }),
  );
  expect(error.message).toBe('another command has reversed the move of web');
});
