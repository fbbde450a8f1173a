import { expect, test } from 'vitest';
import {
  MOVE_ANNOTATION,
  moveRecordOf,
  moveRecordText,
  type MoveRecord,
} from '../../../core/api/ordinal/move-record.ts';
import { placeholderPodFor } from './placeholders.ts';
import { nextReleaseStep, type ReleaseView, type Stage } from './release-step.ts';
import { specForRunning } from './shape.ts';
import { specHashesOf } from './updates.ts';
import type { CopyProgress } from './view.ts';
import { claim, pod, setWith, sideOf } from './views.fixture.ts';

const own = { replicas: 1 };
const sets = ['first', 'web'].map((name) => ({ kind: 'StatefulSet', name }));
const release = { name: 'shop', sets, isInstalledAtTarget: false, sentinelsStopFirst: false };
const hashes = specHashesOf(setWith({}));
const RUNNING: MoveRecord = {
  to: 'b',
  awayUid: 'away',
  own,
  specs: { home: hashes, away: hashes },
  atHome: 1,
  shared: [],
  isAtOnce: true,
  release,
};
const STOPPED = { ...RUNNING, stopped: { ordinals: [0], nodes: [] } };
const COPIED = { ...RUNNING, stopped: { ...STOPPED.stopped, isCopied: true } };
const GIVEN = { ...RUNNING, atHome: 0 };

interface Circumstances {
  readonly goal?: 'home' | 'away' | 'none';
  readonly copy?: CopyProgress['copy'];
  /** Somebody has started the stopped member at the source. */
  readonly hasPod?: boolean;
}

/** The step of a set with one member, whose sets are as its record demands. */
function stepOf(record: MoveRecord, peers: ReleaseView, more: Circumstances = {}) {
  const { goal = 'away', copy = record.stopped ? 'whole' : 'close', hasPod } = more;
  const isDown = !!record.stopped && !hasPod;
  const set = setWith(specForRunning('StatefulSet', own, record.stopped ? [] : [0], isDown));
  const claims = [claim('data-web-0')];
  const pods = isDown ? { placeholders: [placeholderPodFor(set, 0)] } : { pods: [pod(0)] };
  const away = sideOf(setWith(specForRunning('StatefulSet', own, [])), { claims });
  const view = { home: sideOf(set, { claims, ...pods }), away, record };
  const progress = { copy, copiedClaims: copy === 'none' ? [] : ['data-web-0'] };
  const situation = { view, goal: goal === 'none' ? undefined : goal, progress };
  return nextReleaseStep(situation, peers).step;
}

const after = (record: MoveRecord | undefined, stage?: Stage) => ({
  first: { name: 'first', record, stage },
});
const before = (record: MoveRecord | undefined, stage?: Stage) => ({
  followers: [{ name: 'other', record, stage }],
});

test.each<[string, string, MoveRecord, ReleaseView]>([
  ['wait', 'another set is still being copied', RUNNING, before(RUNNING)],
  ['wait', 'another set still runs in the other cluster', RUNNING, before(GIVEN, 'prepared')],
  ['stop', 'all are prepared', RUNNING, before(RUNNING, 'prepared')],
  ['refuse', 'another set has lost its record', RUNNING, before(undefined)],
  ['wait', 'a last copy is not recorded', STOPPED, before(STOPPED, 'copied')],
  ['wait', 'only an earlier command has made a last copy', STOPPED, before(COPIED)],
  ['give', 'all last copies are made', STOPPED, before(COPIED, 'copied')],
  ['restart', 'another set has a newer template', STOPPED, before(STOPPED, 'outdated')],
  ['wait', 'another set has not ended', { ...RUNNING, isEnding: true }, before(RUNNING)],
  ['end', 'its record is the last', { ...RUNNING, isEnding: true }, before(undefined)],
])('the first set has to %s if %s', (type, _, record, peers) => {
  expect(stepOf(record, peers).type).toBe(type);
});

const WATCHED = { ...RUNNING, release: { ...release, sentinelsStopFirst: true } };

test.each<[string, string, MoveRecord, ReleaseView, Circumstances?]>([
  ['wait', 'the first still runs', RUNNING, after(RUNNING)],
  ['stop', 'the first has stopped', RUNNING, after(STOPPED)],
  ['wait', 'its Sentinels may still run', WATCHED, after(STOPPED)],
  ['stop', 'its Sentinels are gone', WATCHED, after(STOPPED, 'copied')],
  ['mark-copied', 'its last copy is made', STOPPED, after(STOPPED)],
  ['wait', 'the first has not decided', COPIED, after(STOPPED)],
  ['wait', 'Ctrl-C comes before the decision', COPIED, after(STOPPED), { goal: 'none' }],
  ['restart', 'the first has restarted', COPIED, after(RUNNING)],
  ['give', 'Ctrl-C comes after the decision', COPIED, after(GIVEN), { goal: 'none', copy: 'none' }],
  ['give', '--back comes after the decision', COPIED, after(GIVEN), { goal: 'home', copy: 'none' }],
  ['open-copy', 'the first has left without its copy', STOPPED, after(GIVEN), { copy: 'none' }],
  ['refuse', 'it cannot make that copy', STOPPED, after(GIVEN), { goal: 'none', copy: 'none' }],
  ['refuse', 'nothing shows the decision', COPIED, after(undefined)],
])('another set has to %s if %s', (type, _, record, peers, more) => {
  expect(stepOf(record, peers, more).type).toBe(type);
});

test.each<[string, MoveRecord, Circumstances]>([
  ['before it is written again', STOPPED, { copy: 'none' }],
  ['if the member has run since', GIVEN, { hasPod: true }],
])('a last copy loses its mark %s', (_, first, more) => {
  expect(stepOf(COPIED, after(first), more)).toMatchObject({
    type: 'mark-copied',
    record: { stopped: { isCopied: false } },
  });
});

const stored = (text: string) =>
  moveRecordOf(setWith({}, { annotations: { [MOVE_ANNOTATION]: text } }));

test('the record of a release lacks the fields without which earlier versions refuse a record', () => {
  const text = moveRecordText(COPIED);
  expect(stored(text)).toEqual(COPIED);
  expect(Object.keys(JSON.parse(text))).toEqual(['format', 'release', 'set']);
  expect(stored(text.replace('"format":2', '"format":3'))).toBe('unreadable');
});

test('the record of a single set keeps the form that earlier versions write and read', () => {
  const text =
    '{"to":"b","awayUid":"u","own":{"replicas":2},"atHome":1,"shared":[],"isAtOnce":false}';
  expect(moveRecordText(stored(text) as MoveRecord)).toBe(text);
});
