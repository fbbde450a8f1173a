// Which revision the advice leads to, before and after a rollback.
import { expect, it } from 'vitest';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { ordinalStart } from '../../../../core/api/ordinal/members.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { ownerReferenceToSet } from '../../../../statefulset/controller/plan/identity.ts';
import { withSetDefaults } from '../../../../statefulset/controller/plan/observed-set.ts';
import { revisionData } from '../../../../statefulset/controller/plan/revisions.ts';
import { buildOrdinalSet } from '../../../../statefulset/controller/plan/testing/rules-test-kit.ts';
import {
  buildSet,
  NEW_REVISION,
  NOW_MS,
} from '../../../../statefulset/controller/plan/testing/set-builder.ts';
import { commandText } from '../../written.ts';
import { buildFacts, commandsFor, memberOf, withObservedStatus } from '../facts.fixture.ts';
import { undoStep } from './undo-step.ts';

const ago = (minutes: number) => formatTime(NOW_MS - minutes * 60_000);
const base = withSetDefaults(buildOrdinalSet({}));

const revision = (name: string, number: number, metadata: object = {}) => ({
  ...NEW_REVISION,
  revision: number,
  data: revisionData(name === 'web-new' ? base : buildSet({ template: { metadata: { name } } })),
  metadata: {
    name,
    labels: { app: 'web' },
    ownerReferences: [ownerReferenceToSet(base)],
    ...metadata,
  },
});

it.each([
  ['unready', / --to-revision=1\b/],
  ['ready', /^(?!.*--to-revision)/],
] as const)(
  'after two edits, the rollback considers that a member of the first is %s',
  (state, text) => {
    const set = withObservedStatus(base, 'web-old');
    const pods = [
      memberOf(set, 0, { revision: 'web-old' }),
      memberOf(set, 1, { revision: 'web-between', state }),
    ];
    const revisions = [revision('web-old', 1), revision('web-between', 2), revision('web-new', 3)];
    const { commands } = undoStep(set, buildFacts({ pods, revisions }));
    expect(commandText(commands[0]!)).toMatch(text);
  },
);

/** The first member crashes, and the set has returned from a revision that is ten minutes old. */
function adviceAfterRollback(othersMinutes: number, annotations = {}, from: AnySet = base) {
  const set = withObservedStatus(from);
  const start = ordinalStart(set);
  const owned = { ownerReferences: [ownerReferenceToSet(set)] };
  const crash = {
    name: 'c',
    image: 'nginx',
    imageID: '',
    ready: false,
    restartCount: 3,
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { exitCode: 2 } },
  };
  const created = (pod: ReturnType<typeof memberOf>, minutes: number) => ({
    ...pod,
    metadata: { ...pod.metadata, creationTimestamp: ago(minutes) },
  });
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: `data-web-${start}` } }];
  const parts = { state: 'unready', status: { containerStatuses: [crash] }, spec: { volumes } };
  return commandsFor(set, 0, {
    pods: [
      created(memberOf(set, start, parts as never), 2),
      ...[1, 2].map((index) => created(memberOf(set, start + index), othersMinutes)),
    ],
    claims: [
      {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: {
          name: `data-web-${start}`,
          namespace: set.metadata.namespace,
          creationTimestamp: ago(60),
        },
        status: { phase: 'Bound' },
      },
    ],
    revisions: [
      revision('web-later', 2, { ...owned, creationTimestamp: ago(10), annotations }),
      revision('web-new', 3, { ...owned, creationTimestamp: ago(60) }),
    ],
  }).join('\n');
}

it('a crash is blamed on a rollback only if the rollout can have reached the member', () => {
  expect(adviceAfterRollback(5)).toContain('--to-revision=2');
  expect(adviceAfterRollback(60)).not.toMatch(/--to-revision|restore/);
});

it.each([0, 5])('a member below the partition was not reached, with ordinals.start %i', (start) => {
  const adviceWith = (partition: number) => {
    const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { partition } };
    return adviceAfterRollback(60, {}, buildSet({ ordinals: { start }, updateStrategy }));
  };
  expect(adviceWith(2)).not.toMatch(/--to-revision|restore/);
  expect(adviceWith(0)).toContain('--to-revision=2');
});

it('the way forward to a revision that has failed has the option that it needs', () => {
  const failed = { 'apps.ordinal.dev/rollout-failed': 'web-0 crashes' };
  expect(adviceAfterRollback(5, failed)).toContain('--to-revision=2 --allow-failed');
  expect(adviceAfterRollback(5)).not.toContain('--allow-failed');
});
