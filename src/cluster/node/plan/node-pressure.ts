// When the machine is short of memory or disk.

/** The size and free space of memory, or of the file system that holds pods and the store. */
export interface FreeSpace {
  readonly totalBytes: number;
  readonly freeBytes: number;
}

/**
 * The threshold for node pressure. It is much lower than upstream's 10% of the disk, because on a
 * laptop that much free space lasts for days.
 */
const LEAST_BYTES = 100 * 1024 * 1024;
const LEAST_PART = 1 / 20;
/** Pressure ends only at this multiple of the threshold, so that it does not flap. */
const RELIEF_FACTOR = 1.5;

/** The threshold of free space below which there is pressure. */
export const pressureThresholdBytes = ({ totalBytes }: FreeSpace) =>
  Math.min(LEAST_BYTES, totalBytes * LEAST_PART);

/** The bytes to free to end the pressure. */
export const bytesToRelievePressure = (room: FreeSpace) =>
  pressureThresholdBytes(room) * RELIEF_FACTOR - room.freeBytes;

export function isUnderPressure(room: FreeSpace, wasShort = false): boolean {
  return wasShort
    ? bytesToRelievePressure(room) > 0
    : room.freeBytes < pressureThresholdBytes(room);
}
