import { expect, test } from 'vitest';
import { judgeHistory } from '../plan/judge.ts';
import { expectedEvidenceGaps } from '../plan/unverified.ts';
import { file, buildHistory, listings } from './histories.fixture.ts';

const events = listings({ files: [{ ...file('/srv/dump.rdb'), storage: 'emptyDir' }] });

test('the restart scenario fails if a database file is on an emptyDir', () => {
  expect(judgeHistory(buildHistory(events, { name: 'restart' }), '').failures).toMatchObject([
    {
      reason: 'data-outside-pvc',
      evidence: [expect.stringMatching(/dump.rdb .* emptyDir/), expect.any(String)],
    },
  ]);
});

test('other scenarios are unverified, not failed, if a database file is outside the PVC', () => {
  expect(judgeHistory(buildHistory(events), '').result).toBe('unverified');
  expect(expectedEvidenceGaps(buildHistory(events))).toMatchObject([
    { nextStep: 'Mount the PVC where it keeps /srv/dump.rdb.' },
  ]);
});
