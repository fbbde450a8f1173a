// When the machine is short of memory or disk.

/** Of memory, or of the file system that holds pods and the store. */
export interface Room {
  readonly totalBytes: number;
  readonly freeBytes: number;
}

/** At the part of a disk that upstream wants free, 10 %, a laptop has room for days. */
const LEAST_BYTES = 100 * 1024 * 1024;
const LEAST_PART = 1 / 20;
/** So many times as much must be free for the pressure to go: it would come and go otherwise. */
const RELIEF_FACTOR = 1.5;

/** With less there is pressure. */
export const leastBytes = ({ totalBytes }: Room) => Math.min(LEAST_BYTES, totalBytes * LEAST_PART);

/** What has to be freed for the pressure to go. */
export const missingBytes = (room: Room) => leastBytes(room) * RELIEF_FACTOR - room.freeBytes;

export function isShort(room: Room, wasShort = false): boolean {
  return wasShort ? missingBytes(room) > 0 : room.freeBytes < leastBytes(room);
}
