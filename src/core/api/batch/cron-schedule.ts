// Parses and validates cron schedules.
import { goDurationMs } from '../meta/go-duration.ts';

interface Field {
  readonly min: number;
  readonly max: number;
  /** Names that may be used instead of numbers. The first name stands for `min`. */
  readonly names?: readonly string[];
}

const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const DAYS = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];
const FIELDS: readonly Field[] = [
  { min: 0, max: 59 },
  { min: 0, max: 23 },
  { min: 1, max: 31 },
  { min: 1, max: 12, names: MONTHS },
  { min: 0, max: 6, names: DAYS },
];
const MEANINGS: Readonly<Record<string, string>> = {
  '@yearly': '0 0 1 1 *',
  '@annually': '0 0 1 1 *',
  '@monthly': '0 0 1 * *',
  '@weekly': '0 0 * * 0',
  '@daily': '0 0 * * *',
  '@midnight': '0 0 * * *',
  '@hourly': '0 * * * *',
};

/** What is wrong with a schedule, in upstream's words; undefined for a good one. */
export function scheduleFault(schedule: string): string | undefined {
  const text = schedule.replace(/^(CRON_)?TZ=\S+\s*/, '').trim();
  if (text === '') return 'empty spec string';
  if (text.startsWith('@')) return descriptorFault(text);
  const parts = text.split(/\s+/);
  if (parts.length !== FIELDS.length) {
    const list = `[${parts.join(' ')}]`;
    return `expected exactly 5 fields, found ${parts.length}: ${list}`;
  }
  for (const [index, field] of FIELDS.entries()) {
    for (const part of (parts[index] ?? '').split(',')) {
      const fault = part === '' ? undefined : rangeFault(part, field);
      if (fault !== undefined) return fault;
    }
  }
  return undefined;
}

function descriptorFault(text: string): string | undefined {
  if (Object.hasOwn(MEANINGS, text)) return undefined;
  if (!text.startsWith('@every ')) return `unrecognized descriptor: ${text}`;
  const duration = text.slice('@every '.length);
  if (goDurationMs(duration) !== undefined) return undefined;
  return `failed to parse duration ${text}: time: invalid duration "${duration}"`;
}

/** A range in a schedule field: `*`, `5` or `1-5`, optionally with a step, as in `1-10/2`. */
interface Range {
  readonly start: number;
  readonly end: number;
  readonly step: number;
  /** True for a wildcard with a step of 1. */
  readonly isOpen: boolean;
}

function readRange(text: string, field: Field): Range {
  const [range = '', step] = text.split('/');
  const [low = '', high = low] = range.split('-');
  const every = ['*', '?'].includes(low);
  const isSingle = step !== undefined && !range.includes('-');
  return {
    start: every ? field.min : valueOf(low, field),
    end: every || isSingle ? field.max : valueOf(high, field),
    step: step === undefined ? 1 : valueOf(step, { min: 0, max: 0 }),
    isOpen: every && (step === undefined || step === '1'),
  };
}

function rangeFault(text: string, field: Field): string | undefined {
  const [range = '', stepText = '', ...more] = text.split('/');
  const [low = '', high = low, ...rest] = range.split('-');
  if (rest.length > 0) return `too many hyphens: ${text}`;
  if (more.length > 0) return `too many slashes: ${text}`;
  const { start, end, step } = readRange(text, field);
  for (const [value, source] of [
    [start, low],
    [end, high],
    [step, stepText],
  ] as const) {
    if (Number.isNaN(value)) {
      return `failed to parse int from ${source}: strconv.Atoi: parsing "${source}": invalid syntax`;
    }
  }
  if (start < field.min)
    return `beginning of range (${start}) below minimum (${field.min}): ${text}`;
  if (end > field.max) return `end of range (${end}) above maximum (${field.max}): ${text}`;
  if (start > end) return `beginning of range (${start}) beyond end of range (${end}): ${text}`;
  return step === 0 ? `step of range should be a positive number: ${text}` : undefined;
}

/** The values that a field of a schedule allows. */
export interface AllowedValues {
  readonly values: ReadonlySet<number>;
  /** True for `*`, which does not restrict the field. */
  readonly isOpen: boolean;
}

/** Parses a valid schedule into minute, hour, day of the month, month and day of the week. */
export function parseCronFields(schedule: string): readonly AllowedValues[] {
  const parts = (MEANINGS[schedule] ?? schedule).split(/\s+/);
  return FIELDS.map((field, index) => {
    const ranges = (parts[index] ?? '')
      .split(',')
      .filter((part) => part !== '')
      .map((part) => readRange(part, field));
    const values = ranges.flatMap(({ start, end, step }) =>
      Array.from(
        { length: Math.floor((end - start) / step) + 1 },
        (_none, at) => start + at * step,
      ),
    );
    return { values: new Set(values), isOpen: ranges.some(({ isOpen }) => isOpen) };
  });
}

function valueOf(text: string, { min, names = [] }: Field): number {
  const named = names.indexOf(text.toLowerCase());
  if (named >= 0) return min + named;
  return /^[0-9]+$/.test(text) ? Number(text) : NaN;
}
