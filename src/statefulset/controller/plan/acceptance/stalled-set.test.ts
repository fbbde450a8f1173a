import { expect, it } from 'vitest';
import { withoutTemplate } from '../../../../core/api/ordinal/accepted-spec.ts';
import { buildOrdinalSet } from '../testing/rules-test-kit.ts';
import { stalledSet } from './stalled-set.ts';

it('OS-109: a stalled set obeys a new and a lifted fence, but no other change of its clusters', () => {
  const set = buildOrdinalSet({
    clusters: [
      { context: 'a', ordinals: 0, fenced: true },
      { context: 'b', ordinals: '1-2' },
    ],
  });
  const edited = buildOrdinalSet({
    clusters: [
      { context: 'a', ordinals: '0-2' },
      { context: 'b', fenced: true },
    ],
  });
  const record = { generation: 1, revision: 'web-1', spec: withoutTemplate(set.spec) };
  const stall = { reason: 'InvalidSpec', message: 'a mistake' } as const;
  expect(
    stalledSet(edited, { set, record }, { stall, faultsOf: () => [] })?.spec?.clusters,
  ).toEqual([
    { context: 'a', ordinals: 0 },
    { context: 'b', ordinals: '1-2', fenced: true },
  ]);
});
