// Proposes shorter versions of a schedule that has failed. The runner tries them.
import type { Schedule } from './schedule.ts';

/** The candidates that remove the most steps come first. */
export function smallerSchedules(schedule: Schedule): Schedule[] {
  if (schedule.length < 2) return [];
  const withoutOne = schedule.map((_step, index) => schedule.toSpliced(index, 1));
  if (schedule.length < 4) return withoutOne;
  const middle = schedule.length >> 1;
  return [schedule.slice(0, middle), schedule.slice(middle), ...withoutOne];
}
