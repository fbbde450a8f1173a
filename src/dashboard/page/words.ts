// Amounts and times as people say them.
const SIZES = ['B', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi'];

const powerOf = (bytes: number) =>
  Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), SIZES.length - 1);

/** `1.2 Gi`, as claims are measured. */
export function bytesText(bytes: number): string {
  const power = powerOf(bytes);
  const amount = bytes / 1024 ** power;
  return `${amount >= 100 ? Math.round(amount) : Number(amount.toFixed(1))} ${SIZES[power]}`;
}

/** Half as much again, as a quantity of Kubernetes. */
export function largerSize(bytes: number): string {
  const power = Math.max(powerOf(bytes), 2);
  return `${Math.ceil((1.5 * bytes) / 1024 ** power)}${SIZES[power]}`;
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
  return size > 60_000 ? counted(count, unit) : `${count} ${unit}`;
}

export const counted = (count: number, noun: string): string =>
  `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`;

/** The time of day where the user is. */
export const clockText = (ms: number): string => new Date(ms).toTimeString().slice(0, 8);

export const sentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}`;
