import { expect, it } from 'vitest';
import { buildControllerRevision, buildSet } from '../plan/testing/set-builder.ts';
import { cacheRevisionDecisions } from './revision-memory.ts';

function counted(isInUse: boolean) {
  let calls = 0;
  const decide = cacheRevisionDecisions((_set, sorted) => {
    calls++;
    const revision = sorted.at(-1) ?? buildControllerRevision('web-1', 1);
    return isInUse ? { type: 'use', revision } : { type: 'create', candidate: revision };
  });
  const ask = (uid: string, generation = 1, resourceVersion = '1') => {
    const set = buildSet();
    const revision = buildControllerRevision('web-1', 1);
    const metadata = { ...revision.metadata, resourceVersion };
    const asked = { ...set, metadata: { ...set.metadata, uid, generation } };
    return decide(asked, [{ ...revision, metadata }], 0).type;
  };
  return { ask, calls: () => calls };
}

it('SS-522: a revision in use is compared once per uid, generation and resourceVersion', () => {
  const { ask, calls } = counted(true);
  for (let time = 0; time < 3; time++) expect(ask('a')).toBe('use');
  expect(calls()).toBe(1);
  for (const again of [() => ask('b'), () => ask('a', 2), () => ask('a', 1, '2')]) again();
  expect(calls()).toBe(4);
});

it('SS-522: a decision to create a new revision is not cached', () => {
  const { ask, calls } = counted(false);
  for (let time = 0; time < 3; time++) expect(ask('a')).toBe('create');
  expect(calls()).toBe(3);
});

it('SS-522: the cache holds 10,000 results, and evicts the least recently used one', () => {
  const { ask, calls } = counted(true);
  for (let index = 0; index < 10_000; index++) ask(`set-${index}`);
  ask('set-0'); // asked for again: now set-1 is the oldest
  ask('one-more');
  expect(calls()).toBe(10_001);
  ask('set-0');
  expect(calls()).toBe(10_001);
  ask('set-1');
  expect(calls()).toBe(10_002);
});
