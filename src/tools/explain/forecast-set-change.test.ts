import { expect, it } from 'vitest';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { notesOnWaitingEdit } from './forecast-set-change.ts';

const stoppedWith = (image: string) =>
  ({
    kind: 'OrdinalSet',
    spec: { stopped: true, template: { spec: { containers: [{ image }] } } },
  }) as AnySet;

it('plan says what it compares with while an edit waits in a stopped set', () => {
  expect(notesOnWaitingEdit(stoppedWith('new'), stoppedWith('old'))).toEqual([
    expect.stringContaining('before the stop'),
  ]);
  expect(notesOnWaitingEdit(stoppedWith('old'), stoppedWith('old'))).toEqual([]);
});
