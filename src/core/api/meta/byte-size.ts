// Human-readable byte sizes.

const BINARY_UNITS = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi'];

/** Formats a size as image tools do, with three significant digits: `1.2 GB`. */
export function formatBytes(bytes: number): string {
  const units = ['B', 'kB', 'MB', 'GB', 'TB'];
  const power = bytes < 1 ? 0 : Math.min(Math.floor(Math.log10(bytes) / 3), units.length - 1);
  return `${Number((bytes / 1000 ** power).toPrecision(3))} ${units[power]}`;
}

/** The size in the largest binary unit that it fills. Plain bytes have the unit ''. */
export function inBinaryUnit(bytes: number): { amount: number; unit: string } {
  const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), BINARY_UNITS.length - 1);
  return { amount: bytes / 1024 ** power, unit: BINARY_UNITS[power] ?? '' };
}

/** Formats a size with a binary unit, as is usual for PVCs: `1.2Gi`. */
export function formatBinary(bytes: number): string {
  const { amount, unit } = inBinaryUnit(bytes);
  return `${Number(amount.toPrecision(3))}${unit}`;
}
