// Stories about announced PVCs. They are written out, because a seed changes its meaning when
// stories are added.
import { expect, test } from 'vitest';
import { compareStory } from './compare.ts';
import type { Action, Settings } from './stories.ts';

const SURGING: Settings = {
  kind: 'OrdinalSet',
  replicas: 3,
  whenScaled: 'Delete',
  isParallel: false,
  version: 1,
  gibibytes: 1,
  secret: 'password',
  surges: true,
};

/** Each edit is applied on top of the earlier ones. */
function applies(...edits: Partial<Settings>[]): Action[] {
  let settings = SURGING;
  return edits.map((edit) => ({ does: 'apply', settings: (settings = { ...settings, ...edit }) }));
}

test('a stopped set that gets other ordinals and a new template announces the PVC of its surge member', async () => {
  const before = applies(
    { isParallel: true },
    { offline: [2] },
    { stopped: true },
    { start: 1, version: 2 },
  );
  const change = before.pop()!;
  const comparison = await compareStory({ state: 'stopped', before, change }, 1);
  expect(comparison).toMatchObject({ deletions: 2, aboutData: [] });
});

test("a surge member's new PVC gets no question, although an earlier member had its name", async () => {
  const before = applies(
    { whenScaled: 'Retain' },
    { replicas: 2 },
    { whenScaled: 'Delete' },
    { version: 2 },
    { secret: 'pasword' },
  );
  const change = { does: 'scale', replicas: 1 } as const;
  const comparison = await compareStory({ state: 'stuck', before, change }, 1);
  // db-1 is removed, and then returns as the surge member with a temporary PVC.
  expect(comparison).toMatchObject({ deletions: 3, aboutData: [] });
});

test('a PVC whose deletion waits for a leader is announced', async () => {
  const withLeader = { leaves: true, hasLeader: true, hasQuorum: true, isParallel: true };
  const edits = applies(
    { ...withLeader, surges: false, replicas: 2 },
    { version: 2 },
    { replicas: 1 },
  );
  const before = [...edits.slice(0, 2), { does: 'fail to leave' } as const, ...edits.slice(2)];
  const story = { state: 'scaling down', before, change: { does: 'undo' } } as const;
  expect(await compareStory(story, 2027054272)).toMatchObject({ deletions: 1, aboutData: [] });
});

test("a stalled set that is scaled to zero keeps its leader's PVC, although the stall ends with the last pod", async () => {
  const before = applies(
    { hasLeader: true, hasQuorum: true, surges: false, replicas: 2 },
    { version: 2 },
    { mistake: 'refused' },
  );
  const story = { state: 'stalled', before, change: { does: 'scale', replicas: 0 } } as const;
  expect(await compareStory(story, 1)).toMatchObject({ deletions: 0, aboutData: [] });
});
