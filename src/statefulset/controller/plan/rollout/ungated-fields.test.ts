// The fields of a StatefulSet that have a feature gate work in an OrdinalSet without it.
import { expect, it } from 'vitest';
import {
  buildOrdinalSet,
  members,
  parallel,
  plannedActionTexts,
} from '../testing/rules-test-kit.ts';
import { buildMember } from '../testing/set-builder.ts';

const allowing = (maxUnavailable: number | undefined) =>
  buildOrdinalSet({
    ...parallel,
    updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable } },
  });

it('OS-332: as many members are replaced at once as maxUnavailable allows', () => {
  const set = allowing(2);
  const pods = members(set, ['ready', 'ready', 'ready'], 'web-old');
  expect(plannedActionTexts(set, pods)).toEqual(['delete web-2 (update)', 'delete web-1 (update)']);
});

it.each([1, undefined])('OS-332: an unready member uses up a maxUnavailable of %s', (count) => {
  const set = allowing(count);
  const pods = members(set, ['unready', 'ready', 'ready'], 'web-old');
  expect(plannedActionTexts(set, pods)).toEqual(['delete web-0 (update)']);
  expect(plannedActionTexts(set, pods.with(0, buildMember(set, 0, { state: 'unready' })))).toEqual(
    [],
  );
});

it('OS-332: the strategy Recreate stops all members', () => {
  const set = buildOrdinalSet({ updateStrategy: { type: 'Recreate' } });
  expect(
    plannedActionTexts(set, members(set, ['ready', 'ready', 'ready'], 'web-old')),
  ).toHaveLength(3);
});
