// Decides from a server's own answers whether a backup makes it save. Pure.
import { formatBytes } from '../../../core/api/meta/byte-size.ts';
import { type Obstacle, type SaveOutcome } from '../save.ts';
import type { DiskLook } from './redis-container.ts';

export interface ServerFacts extends DiskLook {
  /** The fields of `INFO`. */
  readonly info: ReadonlyMap<string, string>;
  /** The server writes one, and would read it at its next start. */
  readonly hasAppendOnlyFile: boolean;
  /** Undefined if that is not known. */
  readonly hasSavePoints: boolean | undefined;
  readonly place: 'stored-pvc' | 'excluded' | 'no-pvc';
}

/** For the header of a dump, and for the file system's own blocks. */
const MARGIN_BYTES = 2 ** 16;
/** What a change is assumed to add to the dump. */
const CHANGE_BYTES = 2 ** 10;

const ELSEWHERE = { is: 'elsewhere', hint: 'The query `CONFIG GET dir` shows where' } as const;

export const FAILED: SaveOutcome & Obstacle = {
  is: 'unsaved',
  cause: 'its save has failed',
  remedy: 'It may refuse writes until a save succeeds, so see its log for the cause',
};

export const asCache = (hasKeys: boolean): SaveOutcome => ({
  is: 'cache',
  hasKeys,
  cause: 'has its append-only file turned off, and no save points',
});

export const hasFailedToSave = (info: ServerFacts['info']) =>
  info.get('rdb_last_bgsave_status') !== 'ok';

export function decideSave(facts: ServerFacts): SaveOutcome | 'save' {
  const { info, hasAppendOnlyFile, hasSavePoints, place } = facts;
  const hasKeys = [...info.keys()].some((name) => /^db\d+$/.test(name));
  if (place === 'excluded') return { is: 'skipped' };
  const isCache = !hasAppendOnlyFile && hasSavePoints === false;
  if (place === 'no-pvc') return hasKeys && !isCache ? ELSEWHERE : { is: 'skipped' };
  if (isCache) return asCache(hasKeys);
  if (hasAppendOnlyFile || info.get('loading') === '1') return { is: 'stored' };
  // A replica that has loaded its keys from the network counts no change, and has no dump.
  if (info.get('rdb_changes_since_last_save') === '0' && !(hasKeys && facts.lacksDump))
    return { is: 'stored' };
  if (hasSavePoints === undefined) {
    if (hasFailedToSave(info)) return FAILED;
    const cause = 'it refuses `CONFIG GET save`, and its settings do not show its save points';
    return { is: 'unasked', cause, remedy: 'Set `save` in its configuration file' };
  }
  // After a failed save, Redis refuses all writes.
  const obstacle = obstacleOnDisk(facts, info);
  return obstacle ? { is: 'unsaved', ...obstacle } : 'save';
}

/** Why a save would fail. `info` is absent for a server that cannot be asked. */
export function obstacleOnDisk(disk: DiskLook, info?: ServerFacts['info']): Obstacle | undefined {
  const { isWritable, freeBytes = Infinity, lastDumpBytes } = disk;
  if (!isWritable) {
    const cause = 'it may not write to its directory';
    return { cause, remedy: "Let the server's user write to the PVC" };
  }
  const bytes = MARGIN_BYTES + (info ? dumpBytesOf(info, lastDumpBytes) : (lastDumpBytes ?? 0));
  if (freeBytes >= bytes) return undefined;
  const cause = `its dump may need ${formatBytes(bytes)}, and the volume has only ${formatBytes(freeBytes)} free`;
  return { cause, remedy: 'Expand the PVC, or free space on it' };
}

/** A dump has the same values as the memory, but is often several times smaller. */
function dumpBytesOf(info: ServerFacts['info'], lastDumpBytes = Infinity): number {
  const field = (name: string) => Number(info.get(name) ?? 0);
  return Math.min(
    field('used_memory') - field('used_memory_startup'),
    2 * lastDumpBytes + CHANGE_BYTES * field('rdb_changes_since_last_save'),
  );
}

/** Redis flushes the rename of a dump from 7.0.3, and KeyDB never. Valkey reports Redis 7.2. */
export function flushesItsDump(info: ServerFacts['info']): boolean {
  const isKeyDb = info.has('mvcc_depth');
  const version = info.get('redis_version') ?? '';
  return !isKeyDb && version.localeCompare('7.0.3', 'en', { numeric: true }) >= 0;
}
