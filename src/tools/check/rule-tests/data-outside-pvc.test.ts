import { expect, test } from 'vitest';
import { judge } from '../plan/judge.ts';
import { expectedEvidenceGaps } from '../plan/unverified.ts';
import { file, historyOf, listings } from './histories.fixture.ts';

const events = listings({ files: [{ ...file('/srv/dump.rdb'), storage: 'emptyDir' }] });

test('restart fails for the file of a database on an emptyDir', () => {
  expect(judge(historyOf(events, { name: 'restart' }), '').failures).toMatchObject([
    {
      reason: 'data-outside-pvc',
      evidence: [expect.stringMatching(/dump.rdb .* emptyDir/), expect.any(String)],
    },
  ]);
});

test('another scenario does not fail for it, but does not pass either', () => {
  expect(judge(historyOf(events), '').result).toBe('unverified');
  expect(expectedEvidenceGaps(historyOf(events))).toMatchObject([
    { nextStep: 'Mount the PVC where it keeps /srv/dump.rdb.' },
  ]);
});
