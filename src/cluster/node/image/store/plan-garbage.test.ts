import { expect, test } from 'vitest';
import { planGarbage, type GarbageSnapshot } from './plan-garbage.ts';

/** Three images on one base, used at 1, 2 and 3; only c has no name. */
const snapshot: GarbageSnapshot = {
  now: 10,
  images: [
    { id: 'b', lastUsedAt: 2, layers: ['base', 'b1'] },
    { id: 'a', lastUsedAt: 1, layers: ['base', 'a1'] },
    { id: 'c', lastUsedAt: 3, layers: ['base', 'c1'] },
  ],
  layers: new Map([
    ['base', 100],
    ['a1', 10],
    ['b1', 20],
    ['c1', 30],
    ['left', 1],
  ]),
  named: new Set(['a', 'b']),
  claimed: new Set(),
};

test('unnamed images and unused layers are collected', () => {
  expect(planGarbage(snapshot, { inUse: [] })).toEqual({
    images: ['c'],
    layers: ['c1', 'left'],
    freedBytes: 31,
  });
});

test('images and layers that containers or an import use are not collected', () => {
  expect(planGarbage(snapshot, { inUse: ['c'] }).layers).toEqual(['left']);
  const claimed = new Set(['c', 'left']);
  expect(planGarbage({ ...snapshot, claimed }, { inUse: [] })).toMatchObject({
    images: [],
    layers: [],
  });
});

test('unused images are collected after the maximum age', () => {
  expect(planGarbage(snapshot, { inUse: [], unusedMs: 8 }).images).toEqual(['a', 'c']);
});

test('disk pressure never collects a manually loaded image, because it cannot be pulled again', () => {
  const images = snapshot.images.map((image) => ({ ...image, isLoaded: image.id === 'a' }));
  const loaded = { ...snapshot, images };
  const plan = planGarbage(loaded, { inUse: [], bytes: 10_000 });
  expect([plan.images, plan.kept]).toEqual([['c', 'b'], ['a']]);
  expect(planGarbage(loaded, { inUse: [], bytes: 10_000, youngMs: 100 }).kept).toEqual(['a']);
  expect(planGarbage(loaded, { inUse: [], unusedMs: -1 }).images).toContain('a');
});

test('disk pressure collects the least recently used images, and no more than needed', () => {
  const images = (bytes: number) => planGarbage(snapshot, { inUse: ['b'], bytes }).images;
  expect(images(31)).toEqual(['c']);
  expect(images(32)).toEqual(['c', 'a']);
  expect(images(10_000)).toEqual(['c', 'a']);
  expect(planGarbage(snapshot, { inUse: [], bytes: 10_000 }).freedBytes).toBe(161);
});
