import { expect, test } from 'vitest';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { withLiveData } from './live-data.ts';

test('only the interruption of a restore in place says which data is live', () => {
  const interrupted = new OrdinalError('ORD_INTERRUPTED', 'interrupted');
  expect(errorMessage(withLiveData(interrupted, 'present'))).toMatch(
    /data from before this restore$/,
  );
  expect(errorMessage(withLiveData(interrupted, 'restored'))).toMatch(/have the backup's data$/);
  expect(withLiveData(interrupted, undefined)).toBe(interrupted);
  const other = new OrdinalError('ORD_RESTORE', 'it has failed');
  expect(withLiveData(other, 'present')).toBe(other);
});
