// Formats sizes and times for display.
import { inBinaryUnit } from '../../../core/api/meta/byte-size.ts';

const MEBIBYTE = 2 ** 20;

/** `1.2 Gi`, as PVCs are measured. */
export function bytesText(bytes: number): string {
  const { amount, unit } = inBinaryUnit(bytes);
  return `${amount >= 100 ? Math.round(amount) : Number(amount.toFixed(1))} ${unit || 'B'}`;
}

/** 1.5 times the size, as a Kubernetes quantity. */
export function largerSize(bytes: number): string {
  const { amount, unit } =
    bytes < MEBIBYTE ? { amount: bytes / MEBIBYTE, unit: 'Mi' } : inBinaryUnit(bytes);
  return `${Math.ceil(1.5 * amount)}${unit}`;
}

export const coresText = (cores: number): string =>
  cores >= 1 ? `${Number(cores.toFixed(1))}` : `${Number((cores * 1000).toPrecision(2))}m`;

const UNITS = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['min', 60_000],
  ['s', 1000],
] as const;

/** `45 s`, `3 min`, `12 days`. */
export function durationText(ms: number): string {
  const [unit, size] = UNITS.find(([, one]) => ms >= one) ?? ['s', 1000];
  const count = Math.max(Math.floor(ms / size), 0);
  return size > 60_000 ? countWithNoun(count, unit) : `${count} ${unit}`;
}

export const countWithNoun = (count: number, noun: string): string =>
  `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`;

/** The time of day where the user is. */
export const clockText = (ms: number): string => new Date(ms).toTimeString().slice(0, 8);

export const capitalize = (text: string): string =>
  `${text.charAt(0).toUpperCase()}${text.slice(1)}`;
