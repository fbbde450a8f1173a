// Durations as Go's time package reads and writes them, such as `1h30m` and `1.5s`.
import { goQuote } from './go-quote.ts';

const UNIT_NANOSECONDS: ReadonlyMap<string, bigint> = new Map([
  ['ns', 1n],
  ['us', 1000n],
  ['µs', 1000n],
  ['μs', 1000n],
  ['ms', 1_000_000n],
  ['s', 1_000_000_000n],
  ['m', 60_000_000_000n],
  ['h', 3_600_000_000_000n],
]);
/**
 * The limit on the digits of a duration. Go's durations need only 19, and arithmetic on millions of
 * digits would take seconds.
 */
const DIGITS_MAX = 100;
/** A number and whatever follows it, up to the next number. */
const PART = /(?=\.?\d)(\d*)\.?(\d*)([^.\d]*)/gy;

/**
 * Returns nanoseconds, which may exceed 64 bits, or Go's message for a text that is no duration.
 */
export function parseGoDuration(text: string): bigint | string {
  const amount = text.replace(/^[-+]/, '');
  if (amount === '0') return 0n;
  let total = 0n;
  let length = 0;
  for (const [part, whole = '', fraction = '', unit = ''] of amount.matchAll(PART)) {
    if (unit === '') return `missing unit in duration ${goQuote(text)}`;
    const scale = UNIT_NANOSECONDS.get(unit);
    if (scale === undefined) return `unknown unit ${goQuote(unit)} in duration ${goQuote(text)}`;
    if (whole.length > DIGITS_MAX) break;
    const decimals = fraction.slice(0, DIGITS_MAX);
    total += (BigInt(whole + decimals) * scale) / 10n ** BigInt(decimals.length);
    length += part.length;
  }
  if (length === 0 || length < amount.length) return `invalid duration ${goQuote(text)}`;
  return text.startsWith('-') ? -total : total;
}

/** Returns undefined for a text that is no duration. */
export function goDurationMs(text: string): number | undefined {
  const nanoseconds = parseGoDuration(text);
  return typeof nanoseconds === 'string' ? undefined : Number(nanoseconds) / 1e6;
}

/** Writes whole milliseconds: `56ms`, `1.5s`, `5m0s`, `1h2m3s`. */
export function goDurationText(durationMs: number): string {
  const ms = Math.round(durationMs);
  if (ms > 0 && ms < 1000) return `${ms}ms`;
  const hours = Math.floor(ms / 3_600_000);
  const minutes = Math.floor(ms / 60_000) % 60;
  const seconds = `${(ms % 60_000) / 1000}s`;
  if (hours > 0) return `${hours}h${minutes}m${seconds}`;
  return minutes > 0 ? `${minutes}m${seconds}` : seconds;
}
