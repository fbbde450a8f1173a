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

export const countWithNoun = (count: number, noun: string): string =>
  `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`;

/** The time of day where the user is. */
export const clockText = (ms: number): string => new Date(ms).toTimeString().slice(0, 8);

export const capitalize = (text: string): string =>
  `${text.charAt(0).toUpperCase()}${text.slice(1)}`;
