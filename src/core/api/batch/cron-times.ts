// Computes when a cron schedule is due in a time zone.
import { goDurationMs } from '../meta/go-duration.ts';
import { parseCronFields, type AllowedValues } from './cron-schedule.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
/**
 * How far ahead to search. A schedule that is not due within this time, such as 30 February, is
 * never due.
 */
const HORIZON_MS = 5 * 366 * 24 * HOUR_MS;

export interface CronTimes {
  /** The first time after `ms`; undefined: never. */
  next(ms: number): number | undefined;
}

/** Parses a schedule, which must be valid, to compute its due times. */
export function cronTimes(schedule: string, timeZone = 'UTC'): CronTimes {
  const [prefix = '', named] = /^(?:CRON_)?TZ=(\S+)\s*/.exec(schedule) ?? [];
  const text = schedule.slice(prefix.length).trim();
  const every = /^@every (.*)$/.exec(text)?.[1];
  if (every !== undefined) return { next: (ms) => afterDelay(ms, every) };
  const fields = parseCronFields(text);
  const read = localTime(named ?? timeZone);
  return { next: (ms) => nextTime(ms, fields, read) };
}

function afterDelay(ms: number, duration: string): number {
  const delayMs = goDurationMs(duration) ?? 0;
  const seconds = Math.max(Math.floor(delayMs / 1000), 1);
  return (Math.floor(ms / 1000) + seconds) * 1000;
}

interface LocalTime {
  readonly minute: number;
  readonly hour: number;
  readonly day: number;
  readonly month: number;
  readonly weekday: number;
}

/**
 * Steps through absolute time. A local time that daylight saving skips is never due, and one that
 * it repeats is due twice.
 */
function nextTime(
  afterMs: number,
  [minutes, hours, monthDays, months, weekdays]: readonly AllowedValues[],
  read: (ms: number) => LocalTime,
): number | undefined {
  const allows = (field: AllowedValues | undefined, value: number) =>
    field?.values.has(value) === true;
  const isDay = ({ day, month, weekday }: LocalTime) => {
    const matches = [allows(monthDays, day), allows(weekdays, weekday)];
    // If both day fields are restricted, either one may match.
    const both = monthDays?.isOpen === true || weekdays?.isOpen === true;
    return allows(months, month) && (both ? !matches.includes(false) : matches.includes(true));
  };
  let ms = (Math.floor(afterMs / MINUTE_MS) + 1) * MINUTE_MS;
  while (ms < afterMs + HORIZON_MS) {
    const local = read(ms);
    if (!isDay(local) || !allows(hours, local.hour)) {
      // Skip conservatively, because a day may have 23 or 25 hours, and a month only 28 days.
      const days = allows(months, local.month) ? 0 : Math.max(27 - local.day, 0);
      const skipped = isDay(local) ? 0 : Math.max(21 - local.hour, 0);
      ms += (days * 24 + skipped) * HOUR_MS + (60 - local.minute) * MINUTE_MS;
    } else if (allows(minutes, local.minute)) return ms;
    else ms += MINUTE_MS;
  }
  return undefined;
}

const WEEKDAYS = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'];

function localTime(timeZone: string): (ms: number) => LocalTime {
  const format = new Intl.DateTimeFormat('en-US', {
    timeZone,
    hourCycle: 'h23',
    weekday: 'short',
    month: 'numeric',
    day: 'numeric',
    hour: 'numeric',
    minute: 'numeric',
  });
  return (ms) => {
    const parts = new Map(format.formatToParts(ms).map(({ type, value }) => [type, value]));
    const numberOf = (type: Intl.DateTimeFormatPartTypes) => Number(parts.get(type));
    return {
      minute: numberOf('minute'),
      hour: numberOf('hour'),
      day: numberOf('day'),
      month: numberOf('month'),
      weekday: WEEKDAYS.indexOf(parts.get('weekday') ?? ''),
    };
  };
}

/** RFC 3339 with the offset of the zone: `2026-01-01T14:00:00+02:00`. */
export function zonedTime(ms: number, timeZone = 'UTC'): string {
  const format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
  const zone = format.formatToParts(ms).find(({ type }) => type === 'timeZoneName')?.value ?? '';
  const [, sign = '+', hours = '00', minutes = '00'] =
    /([+-])([0-9]{2}):([0-9]{2})/.exec(zone) ?? [];
  const offsetMs =
    (Number(hours) * HOUR_MS + Number(minutes) * MINUTE_MS) * (sign === '-' ? -1 : 1);
  const local = new Date(ms + offsetMs).toISOString().slice(0, 19);
  return offsetMs === 0 ? `${local}Z` : `${local}${sign}${hours}:${minutes}`;
}
