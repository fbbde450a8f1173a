// V8 lets garbage grow with the heap. A backup that holds hundreds of megabytes of Secrets would
// therefore need much more memory than they take, only for the copies that it has discarded.
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** Smaller texts are freed by the frequent collections of the young generation. */
const LARGE_LENGTH_MIN = 64 * 1024;
const GARBAGE_LENGTH_MAX = 12 * 2 ** 20;

let garbageLength = 0;
let collect: (() => void) | undefined;

/** The length of all texts in a JSON value. */
export function textLengthOf(value: unknown): number {
  if (typeof value === 'string') return value.length;
  if (typeof value !== 'object' || value === null) return 1;
  return Object.entries(value).reduce((sum, [key, one]) => sum + key.length + textLengthOf(one), 0);
}

/** Notes that a text of this length was copied, and collects garbage after many large ones. */
export function countCopiedText(length: number): void {
  if (length >= LARGE_LENGTH_MIN) garbageLength += length;
  if (garbageLength < GARBAGE_LENGTH_MAX) return;
  garbageLength = 0;
  if (!collect) {
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('gc') as () => void;
    setFlagsFromString('--no-expose-gc');
  }
  collect();
}
