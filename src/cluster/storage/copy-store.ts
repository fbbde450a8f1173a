// Copies a disk store, for checkpoints.
import { copyFileSync, existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { assertDefined } from '../../core/base/pure/assert.ts';
import { systemRandom } from '../../core/base/random.ts';
import { encodeLog } from './open-log.ts';
import { readLog, segmentPath } from './read-log.ts';
import { neededRecords, replay } from './replay.ts';

const DATA_FILE = /^(log\.\d+|store\.mdb)$/;

const dataFiles = (directory: string) =>
  existsSync(directory) ? readdirSync(directory).filter((name) => DATA_FILE.test(name)) : [];

export const holdsStore = (directory: string): boolean => dataFiles(directory).length > 0;

/** The store's writer must be stopped or paused. The copy opens as it would after a crash. */
export function copyStore(from: string, to: string): void {
  mkdirSync(to);
  for (const name of dataFiles(from)) copyFileSync(join(from, name), join(to, name));
}

/**
 * Encodes the current entries of a closed store as one log file, which opens as a store when it is
 * placed at `importedLogPath`. The file has no history, so deleted objects cannot be read from it.
 */
export function exportLog(directory: string): Iterable<Buffer> {
  const { head, kept } = assertDefined(readLog(directory), 'the log');
  const records = neededRecords(replay({ head, records: kept.sorted() }).entries, []);
  const compacted = { ...head, compactedRevision: head.revision, recordCount: records.length };
  return encodeLog({ head: compacted, records }, systemRandom);
}

export const importedLogPath = (directory: string): string => segmentPath(directory, 1);
