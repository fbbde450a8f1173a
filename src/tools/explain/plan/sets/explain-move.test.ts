import { expect, test } from 'vitest';
import {
  MOVE_ANNOTATION,
  MOVE_OWNER_ANNOTATION,
  PLACEHOLDER_FOR_ANNOTATION,
} from '../../../../core/api/ordinal/move-record.ts';
import { buildSet } from '../../../../statefulset/controller/plan/testing/set-builder.ts';
import { buildFacts } from '../facts.fixture.ts';
import { explainSet } from './explain-set.ts';

function reasonWith(annotations: Record<string, string>) {
  const set = buildSet({ replicas: 0 });
  return explainSet({ ...set, metadata: { ...set.metadata, annotations } }, buildFacts({}))
    .waits[0];
}

test('in the source cluster of a move, why names the stopped member and the command that resumes the move', () => {
  const stopped = { ordinals: [1], nodes: [] };
  const record = { to: '--x', awayUid: 'b', own: { replicas: 3 }, atHome: 2, shared: [], stopped };
  const reason = reasonWith({ [MOVE_ANNOTATION]: JSON.stringify(record) });
  expect(reason?.message).toMatch(/moved so far: web-2; stopped.*: web-1$/);
  expect(reason?.opens[0]?.commands[0]?.args.at(-1)).toBe('--to=--x');
});

test('for a set that moves with its Helm release, why resumes the move of the release', () => {
  const set = { to: 'b', awayUid: 'b', own: { replicas: 3 }, atHome: 3, shared: [] };
  const release = { name: 'shop', sets: [{ kind: 'StatefulSet', name: 'web' }] };
  const reason = reasonWith({ [MOVE_ANNOTATION]: JSON.stringify({ format: 2, release, set }) });
  expect(reason?.opens[0]?.commands[0]?.args).toContain('release/shop');
});

test.each([
  ['MoveUnderWay', { [PLACEHOLDER_FOR_ANNOTATION]: 'a', [MOVE_OWNER_ANNOTATION]: 'm' }],
  ['Moved', { [PLACEHOLDER_FOR_ANNOTATION]: 'a' }],
  ['MoveDamaged', { [MOVE_ANNOTATION]: '{' }],
])('a set with move annotations is explained with the reason %s', (reason, annotations) => {
  expect(reasonWith(annotations)?.reason).toBe(reason);
});
