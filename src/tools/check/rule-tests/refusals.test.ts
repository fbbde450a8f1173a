import { expect, test } from 'vitest';
import { judge } from '../plan/judge.ts';
import { historyOf } from './histories.fixture.ts';

test('what the cluster has refused is a failure with that reason', () => {
  const refusal = { reason: 'cannot-expand', message: 'It is full.', evidence: ['no'] } as const;
  expect(judge(historyOf([{ kind: 'refusal', atMs: 1, ...refusal }]), '').failures).toMatchObject([
    { ...refusal, fix: expect.stringContaining('allowVolumeExpansion') },
  ]);
});
