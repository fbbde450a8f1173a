// Limits on patches: a few lines could otherwise exhaust memory or run for hours.
import { describe, expect, it } from 'vitest';
import { runTimeGrowthFactor, GROWTH_MAX } from '../growth.fixture.ts';
import type { Json, JsonObject } from '../object.ts';
import { builtinTypes } from '../type-model.ts';
import { applyJsonPatch } from './json-patch.ts';
import { applyStrategicMerge } from './strategic-merge.ts';

const REFUSED = 'the server rejected our request due to an error in our request';
const times = <T>(count: number, make: (index: number) => T) =>
  Array.from({ length: count }, (_, index) => make(index));
const large = { data: Object.fromEntries(times(20_000, (index) => [`k${index}`, 'v'])) };

describe('API-112: JSON patches', () => {
  it('copy operations are refused once they add more data than a request body may hold', () => {
    const double = times(40, () => ({ op: 'copy', from: '/l', path: '/l/-' }));
    const start = { op: 'add', path: '/l', value: ['x'.repeat(1_000)] };
    expect(applyJsonPatch({}, [start, ...double.slice(0, 8)])).toHaveProperty('l.length', 9);
    expect(() => applyJsonPatch({}, [start, ...double])).toThrow(REFUSED);
  });

  it('thousands of move and test operations on a large object stay within the limits', () => {
    const there = { op: 'move', from: '/data', path: '/x' };
    const back = { op: 'move', from: '/x', path: '/data' };
    const none = { op: 'test', path: '/none', value: null };
    const patch = times(9_999, (index) => [there, back, none][index % 3] as Json);
    expect(applyJsonPatch(large, patch)).toEqual(large);
  });

  it('thousands of insertions at the head of a long list are refused', () => {
    const list = { op: 'add', path: '/l', value: times(200_000, () => 1) };
    const first = { op: 'add', path: '/l/0', value: 2 };
    expect(() => applyJsonPatch({}, [list, ...times(9_000, () => first)])).toThrow(REFUSED);
  });

  it('moves cannot nest without bound', () => {
    const deeper = (index: number) => [
      { op: 'move', from: '/a', path: '/b' },
      { op: 'add', path: '/a', value: {} },
      { op: 'move', from: '/b', path: `/a/${index}` },
    ];
    const patch = (levels: number) => times(levels, deeper).flat();
    expect(() => applyJsonPatch({ a: {} }, patch(500))).not.toThrow();
    expect(() => applyJsonPatch({ a: {} }, patch(1_500))).toThrow(REFUSED);
  });
});

describe('API-620: strategic merge patches grow with their lists', () => {
  const merge = ([original, patch]: readonly [JsonObject, JsonObject]) =>
    applyStrategicMerge(original, patch, { type: 'Pod', model: builtinTypes });
  const volumes = (count: number, from = 0) => times(count, (i) => ({ name: `v${from + i}` }));
  const texts = (count: number, name: string) => times(count, (index) => `${name}/${index}`);

  it.each<[string, (count: number) => readonly [JsonObject, JsonObject]]>([
    [
      'items by key',
      (count) => [
        { spec: { volumes: volumes(count) } },
        { spec: { volumes: volumes(count, count / 2) } },
      ],
    ],
    [
      'deletions',
      (count) => [
        { spec: { volumes: volumes(count) } },
        { spec: { volumes: volumes(count).map((item) => ({ ...item, $patch: 'delete' })) } },
      ],
    ],
    [
      '$deleteFromPrimitiveList',
      (count) => [
        { metadata: { finalizers: texts(count, 'a') } },
        { metadata: { '$deleteFromPrimitiveList/finalizers': texts(count, 'b') } },
      ],
    ],
  ])('merging takes linear time for: %s', (_, make) => {
    expect(runTimeGrowthFactor(4_000, { make, run: merge })).toBeLessThan(GROWTH_MAX);
  });
});
