import { expect, test } from 'vitest';
import type { Pod, PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import {
  findUnfinishedRestores,
  unfinishedText,
  finishOrUndoInstructions,
} from './unfinished-restore.ts';

const marks = (all: Record<string, string>) =>
  Object.fromEntries(Object.entries(all).map(([key, value]) => [`ordinal.dev/${key}`, value]));
const RECORD = { source: '/b/nightly', set: 'sts/db', flags: ['--in-place'] };
const recorded = (changes = {}) => ({
  'restore-record': JSON.stringify({ ...RECORD, ...changes }),
});

const member = (ordinal: number, more = {}): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    namespace: 'shop',
    name: `db-${ordinal}`,
    finalizers: ['ordinal.dev/restore'],
    annotations: marks({ restoring: 'nightly', ...more }),
  },
  spec: {
    containers: [],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: `data-db-${ordinal}` } }],
  },
});
const claim = (ordinal: number, more = {}): PersistentVolumeClaim => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { namespace: 'shop', name: `data-db-${ordinal}`, annotations: marks(more) },
});
const commands = (pods: Pod[], claims: PersistentVolumeClaim[]) =>
  findUnfinishedRestores({ pods, claims })
    .flatMap(finishOrUndoInstructions)
    .flatMap((way) => way.commands.map(({ args }) => args.join(' ')));

test('a restore that has changed nothing can be finished or aborted', () => {
  expect(commands([member(0, recorded())], [claim(0)])).toEqual([
    'restore /b/nightly sts/db -n shop --in-place',
    'restore --abort sts/db -n shop',
  ]);
});

test('a restore in place cannot be aborted once it has changed one member', () => {
  const pods = [member(0, recorded()), member(1, { ...recorded(), 'filled-from': 'nightly' })];
  expect(commands(pods, [claim(0, { 'replaced-data': '/b/previous' }), claim(1)])).toEqual([
    'restore /b/nightly sts/db -n shop --in-place',
    'restore /b/previous sts/db -n shop --in-place',
  ]);
});

test.each([
  [[member(0)], [claim(0)], 'data-db-0 is untouched'],
  [[member(0)], [], 'not yet filled'],
  [[member(0, { 'filled-from': 'nightly' })], [claim(0)], 'may be incomplete'],
  [[], [claim(0, { incomplete: 'nightly' })], 'may be incomplete'],
])(
  'an unfinished restore is detected from the annotations of earlier versions (%#)',
  (pods, claims, state) => {
    expect(findUnfinishedRestores({ pods, claims }).map(unfinishedText)).toEqual([
      expect.stringMatching(`of nightly .*${state}`),
    ]);
  },
);

test.each([
  { source: '--other' },
  { set: 'namespace/other' },
  { flags: ['--image=other'] },
  { flags: 'other' },
])('the tampered restore record %j is not used in a suggested command', (changes) => {
  expect(commands([member(0, recorded(changes))], [claim(0)]).join()).not.toContain('other');
});
