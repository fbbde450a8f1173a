// Decides from a server's own answers whether a backup makes it save. Pure.
import { formatBytes } from '../../../../../core/api/meta/byte-size.ts';
import type { DiskLook } from './redis-container.ts';

export type SaveOutcome =
  /** No server runs, or its data is not meant to be in the backup. */
  | { readonly is: 'skipped' }
  /** The volume has each key that the server had when it was asked. */
  | { readonly is: 'stored' }
  /** The server has neither save points nor an append-only file. */
  | { readonly is: 'cache'; readonly hasKeys: boolean }
  /** The server has keys, and writes its files outside the PVCs. */
  | { readonly is: 'elsewhere' }
  /** `unasked`: it is not known whether a save is needed. `unsaved`: one is, and was not made. */
  | ({ readonly is: 'unasked' | 'unsaved' } & Obstacle);

export interface Obstacle {
  readonly cause: string;
  readonly remedy: string;
  /** Not even the server's process was seen. */
  readonly isUnseen?: true;
}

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

export function decideSave(facts: ServerFacts): SaveOutcome | 'save' {
  const { info, hasAppendOnlyFile, hasSavePoints, place, freeBytes } = facts;
  const hasKeys = [...info.keys()].some((name) => /^db\d+$/.test(name));
  if (place === 'excluded') return { is: 'skipped' };
  const isCache = !hasAppendOnlyFile && hasSavePoints === false;
  if (place === 'no-pvc') return { is: hasKeys && !isCache ? 'elsewhere' : 'skipped' };
  if (isCache) return { is: 'cache', hasKeys };
  if (hasAppendOnlyFile || info.get('loading') === '1') return { is: 'stored' };
  // A replica that has loaded its keys from the network counts no change, and has no dump.
  if (info.get('rdb_changes_since_last_save') === '0' && !(hasKeys && facts.lacksDump))
    return { is: 'stored' };
  if (hasSavePoints === undefined) {
    const cause = 'it refuses `CONFIG GET save`, and its settings do not show its save points';
    return { is: 'unasked', cause, remedy: 'Set `save` in its configuration file' };
  }
  // After a failed save, Redis refuses all writes.
  if (!facts.isWritable) {
    const cause = 'it may not write to its directory';
    return { is: 'unsaved', cause, remedy: "Let the server's user write to the PVC" };
  }
  // A dump has the same values as the memory, with less around them.
  const dumpBytes = Number(info.get('used_memory')) - Number(info.get('used_memory_startup') ?? 0);
  if (freeBytes === undefined) {
    const cause = '`df` does not show whether its dump fits on the volume';
    return { is: 'unsaved', cause, remedy: 'Use an image with `df`, or set `appendonly yes`' };
  }
  if (freeBytes >= dumpBytes + MARGIN_BYTES) return 'save';
  const cause = `its dump may need ${formatBytes(dumpBytes + MARGIN_BYTES)}, and the volume has only ${formatBytes(freeBytes)} free`;
  return { is: 'unsaved', cause, remedy: 'Expand the PVC, or free space on it' };
}

/** Redis flushes the rename of a dump from 7.0.3, and KeyDB never. Valkey reports Redis 7.2. */
export function flushesItsDump(info: ServerFacts['info']): boolean {
  const isKeyDb = info.has('mvcc_depth');
  const version = info.get('redis_version') ?? '';
  return !isKeyDb && version.localeCompare('7.0.3', 'en', { numeric: true }) >= 0;
}
