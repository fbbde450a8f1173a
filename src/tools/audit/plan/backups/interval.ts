// The longest time between two runs of a cron schedule. It is the same in every time zone.
import { parseCronFields, scheduleFault } from '../../../../core/api/batch/cron-schedule.ts';
import { goDurationMs } from '../../../../core/api/meta/go-duration.ts';

const MINUTE_MS = 60_000;
export const DAY_MS = 24 * 60 * MINUTE_MS;
/**
 * The days on which a schedule is evaluated. Two years include every month length, and two runs of
 * a yearly schedule.
 */
const DAYS = Array.from({ length: 731 }, (_, day) => new Date(day * DAY_MS));

/**
 * Returns the interval of the most frequent schedule. Values that are not schedules are ignored.
 */
export function intervalOf(...schedules: readonly unknown[]): number | undefined {
  const known = schedules.flatMap((schedule) => {
    if (typeof schedule !== 'string') return [];
    if (!INTERVALS.has(schedule)) INTERVALS.set(schedule, longestPause(schedule));
    return INTERVALS.get(schedule) ?? [];
  });
  return known.length > 0 ? Math.min(...known) : undefined;
}

/** Caches the interval of each schedule, because many volumes share a schedule. */
const INTERVALS = new Map<string, number | undefined>();

function longestPause(schedule: string): number | undefined {
  if (scheduleFault(schedule) !== undefined) return undefined;
  const text = schedule.replace(/^(CRON_)?TZ=\S+/, '').trim();
  if (text.startsWith('@every ')) return goDurationMs(text.slice('@every '.length));
  const [minutes, hours, monthDays, months, weekdays] = parseCronFields(text);
  if (!minutes || !hours || !monthDays || !months || !weekdays) return undefined;
  const days = DAYS.filter((date) => {
    const matches = [
      monthDays.values.has(date.getUTCDate()),
      weekdays.values.has(date.getUTCDay()),
    ];
    // If a schedule restricts both the day of the month and the weekday, either match is enough.
    const needsBoth = monthDays.isOpen || weekdays.isOpen;
    const isDay = needsBoth ? !matches.includes(false) : matches.includes(true);
    return isDay && months.values.has(date.getUTCMonth() + 1);
  }).map(Number);
  const times = [...hours.values]
    .flatMap((hour) => [...minutes.values].map((minute) => (hour * 60 + minute) * MINUTE_MS))
    .toSorted((left, right) => left - right);
  if (days.length < 2 || times.length === 0) return undefined;
  return Math.max(widestStep(times), widestStep(days) - (times.at(-1)! - times[0]!));
}

const widestStep = (sorted: readonly number[]) =>
  Math.max(0, ...sorted.slice(1).map((value, index) => value - sorted[index]!));
