import { expect, test } from 'vitest';
import { claim, linesOf } from '../manifests.fixture.ts';

const renamed = { byPrevious: ['durable'], byCurrent: [] };

test('a value that only the old or only the new chart version reads gets a warning', () => {
  const unreadValues = { byPrevious: ['durable'], byCurrent: ['persistent'] };
  expect(linesOf('value-ignored')({ previous: [], current: [], unreadValues })).toMatch(
    /^warning: .*no longer reads persistent.*\nwarning: .*does not read durable/,
  );
});

test('no commands are suggested if the previous version may have been rendered with the wrong values', () => {
  expect(
    linesOf('pvc-deleted')({ previous: [claim('db')], current: [], unreadValues: renamed }),
  ).toMatch(/^error: [^;]*$/);
});
