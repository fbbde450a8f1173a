// Says which data the PVCs have after a restore in place was interrupted.
import { OrdinalError } from '../../core/base/errors.ts';

const STATES = {
  present: [
    'before it replaced any data, so the PVCs still have the data from before this restore',
    'to restore the backup, run the same command again',
  ],
  incomplete: [
    'while it replaced the data, so the PVCs have no complete data, and the pods stay down',
    'run the same command again',
  ],
  restored: [
    "after it had replaced the data, so the PVCs have the backup's data",
    'check that the pods become ready; the restore need not be repeated',
  ],
} as const;

export type LiveData = keyof typeof STATES;

export function withLiveData(error: unknown, data: LiveData | undefined): unknown {
  if (!data || !(error instanceof OrdinalError) || error.code !== 'ORD_INTERRUPTED') return error;
  const [state, action] = STATES[data];
  return new OrdinalError(error.code, `the restore was interrupted ${state}`, { action });
}
