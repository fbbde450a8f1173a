import { expect, test } from 'vitest';
import { judgeHistory } from '../plan/judge.ts';
import { buildHistory } from './histories.fixture.ts';

test('an operation that the cluster refuses fails the check with the reason of the refusal', () => {
  const refusal = { reason: 'cannot-expand', message: 'It is full.', evidence: ['no'] } as const;
  expect(
    judgeHistory(buildHistory([{ kind: 'refusal', atMs: 1, ...refusal }]), '').failures,
  ).toMatchObject([{ ...refusal, fix: expect.stringContaining('allowVolumeExpansion') }]);
});
