// One pass of the sender: sends the differences that a comparison has found, batch by batch.
import { createHash } from 'node:crypto';
import { closeSync, fstatSync, statfsSync } from 'node:fs';
import { BLOCK_BYTES, blockReader, hashOf, isEmpty, openToRead } from './blocks.ts';
import { hasSameStat, type Comparison, type ComparisonRow, type SentEntry } from './comparison.ts';
import type { Entry, Send } from './frames.ts';
import { inodeOf, type ScannedEntry } from './scan.ts';
import { inBatches, Spool } from './spool.ts';
import { pack, pathsWithExtendedAttributes } from './tar.ts';
import {
  BATCH_FILES,
  flush,
  parentOf,
  absolutePathOf,
  ignoreVanishedFile,
  volumeOf,
} from './volumes.ts';

/**
 * How long before a file is read its stamp must have been seen to count as reliable. Two writes in
 * the same tick of the file system's clock give the same stamp. A tick is at most a second, and
 * waiting avoids comparing our clock with the file system's.
 */
export const STAMP_SETTLE_MS = 2000;
/** On tmpfs, writes through mmap never change a file's times. */
const TMPFS = 0x01_02_19_94;

const readBlocks = blockReader();

interface PassOptions {
  readonly base: string;
  readonly send: Send;
  readonly nowMs: () => number;
  /** The key of the hashes. */
  readonly key: Buffer;
  readonly isLast: boolean;
}

/** A row while it is being sent. */
interface Item extends ComparisonRow {
  sent?: SentEntry | undefined;
  found?: ScannedEntry | undefined;
  isSure?: true | undefined;
}

interface Directory {
  readonly path: string;
  readonly entry: Entry;
  readonly hasAttributes: boolean;
  isTouched: boolean;
}

export class SendingPass {
  sentBytes = 0;
  totalBytes = 0;
  readonly #options: PassOptions;
  /**
   * Renamed files, by their new path. The receiver keeps each under a temporary name until the pass
   * reaches the new path, because the old path may be reused or removed before then.
   */
  readonly #arriving = new Map<string, { readonly from: string; readonly sent: SentEntry }>();
  readonly #vacated = new Set<string>();
  /** Directories from which the receiver has removed something before the first batch. */
  readonly #emptied = new Set<string>();
  /** The hard link targets that were replaced on the receiver, or that are missing there. */
  readonly #linkTargets = new Map<string, 'replaced' | 'missing'>();
  /** The directories above the path that is being sent. */
  readonly #ancestors: Directory[] = [];
  /** Directories get their times, modes and ACLs last, because creating files changes them. */
  readonly #directories = new Spool<Directory>();

  constructor(options: PassOptions) {
    this.#options = options;
  }

  /** Returns what the receiver has afterwards. */
  async run({ rows, gone, renames }: Comparison): Promise<Spool<ComparisonRow>> {
    const { send, key } = this.#options;
    // Derive the temporary names from the key, which is new for each copy, so that they cannot
    // collide with existing files.
    const unique = createHash('sha256').update(key).digest('hex').slice(0, 16);
    for (const { from, to, sent } of renames) {
      const aside = `${volumeOf(from)}/.ordinal-move-${unique}-${this.#arriving.size}`;
      await send({ op: 'rename', path: from, to: aside });
      this.#arriving.set(to, { from: aside, sent });
      this.#vacated.add(from);
      this.#emptied.add(parentOf(from)).add(volumeOf(from));
    }
    // Remove deleted files first, because the volume may have no room for both the old and the new
    // files.
    for (const path of gone.drain()) await send({ op: 'remove', path });
    const after = new Spool<ComparisonRow>();
    for (const batch of inBatches<Item>(rows.drain(), BATCH_FILES)) {
      await this.#sendBatch(batch);
      for (const { path, sent, found, sinceMs } of batch) {
        after.push(sent?.isSure ? { path, sent } : { path, sent, found, sinceMs });
        this.totalBytes += sizeOf(sent);
      }
    }
    this.#leaveDirectories('');
    await this.#sendDirectories();
    return after;
  }

  async #sendBatch(batch: readonly Item[]): Promise<void> {
    const changed = batch.filter(({ found }) => found);
    if (!this.#options.isLast) this.#settle(changed);
    const candidates = changed.filter(({ found }) => /^(file|directory)$/.test(found!.type));
    const marked = await pathsWithExtendedAttributes(this.#options.base, candidates.map(pathOf));
    const packed: Item[] = [];
    const links: Item[] = [];
    for (const item of batch) {
      const { path } = item;
      this.#leaveDirectories(path);
      if (item.found?.type === 'file' && marked.has(path)) {
        item.found = { ...item.found, type: 'packed' };
      }
      if (this.#vacated.has(path)) item.sent = undefined;
      const isChanged = item.found !== undefined;
      await this.#makeRoom(item);
      const entry = (item.found ?? item.sent)!;
      if (entry.type === 'link') links.push(item);
      else if (item.found?.type === 'packed') packed.push(item);
      else if (item.found) await this.#sendOne(item, item.found);
      if (entry.type !== 'directory') continue;
      const isTouched = isChanged || this.#emptied.has(path);
      this.#ancestors.push({ path, entry, isTouched, hasAttributes: marked.has(path) });
    }
    await this.#sendPacked(packed.map(pathOf));
    for (const item of packed) noteSent(item, item.found!);
    for (const item of links) await this.#sendLink(item);
  }

  /**
   * Marks the files whose stamp is reliable. A write through mmap changes the stamp only if its
   * page is clean, so the files are flushed before they are read.
   */
  #settle(items: readonly Item[]): void {
    const { base, nowMs } = this.#options;
    const untilMs = nowMs() - STAMP_SETTLE_MS;
    const old = items.filter(({ found, sinceMs }) => found!.type !== 'raw' && sinceMs! <= untilMs);
    const volumes = [...new Set(old.map(({ path }) => volumeOf(path)))];
    const reliable = volumes.filter(
      (path) => statfsSync(absolutePathOf(base, path)).type !== TMPFS,
    );
    const settled = old.filter(({ path }) => reliable.includes(volumeOf(path)));
    flush(base, settled.filter(({ found }) => found!.type === 'file').map(pathOf));
    for (const item of settled) item.isSure = true;
  }

  /**
   * Removes the receiver's entry if it cannot be updated in place, and moves a renamed file to its
   * path.
   */
  async #makeRoom(item: Item): Promise<void> {
    const { send } = this.#options;
    const { path, sent, found = sent! } = item;
    const renamed = this.#arriving.get(path);
    const isStaleLink = found.type === 'link' && this.#linkTargets.has(found.to!);
    const fits = sent?.type === found.type && sent.to === found.to && found.type !== 'packed';
    if (sent && !renamed && !isStaleLink && (fits || !item.found)) return;
    if (sent && !path.includes('/')) throw new Error('one volume is raw, and the other is not');
    if (sent) await send({ op: 'remove', path });
    item.sent = undefined;
    item.found = found as ScannedEntry;
    if (renamed && found.type === 'file') {
      await send({ op: 'rename', path: renamed.from, to: path });
      item.sent = { ...renamed.sent, isSure: undefined };
    } else if (renamed) await send({ op: 'remove', path: renamed.from });
    if (found.hasOtherNames) this.#linkTargets.set(path, 'replaced');
    const parent = this.#ancestors.at(-1);
    if (parent) parent.isTouched = true;
  }

  async #sendOne(item: Item, found: ScannedEntry): Promise<void> {
    const { send } = this.#options;
    const { path, sent } = item;
    if (found.type === 'file' || found.type === 'raw') {
      await this.#sendFile(item, found);
      if (!item.sent && found.hasOtherNames) this.#linkTargets.set(path, 'missing');
      return;
    }
    if (found.type === 'directory' && !sent) await send({ op: 'directory', path });
    if (found.type === 'symlink') {
      if (!sent) await send({ op: 'symlink', path, to: found.to! });
      await this.#sendStat(path, found);
    }
    noteSent(item, found);
  }

  async #sendLink(item: Item): Promise<void> {
    const { path, sent, found } = item;
    if (!found || this.#linkTargets.get(found.to!) === 'missing') return;
    if (!sent) await this.#options.send({ op: 'link', path, to: found.to! });
    noteSent(item, found);
  }

  async #sendStat(path: string, { mode, uid, gid, mtimeUs, type }: Entry): Promise<void> {
    const stat = { mode, uid, gid, mtimeUs };
    await this.#options.send({ op: 'stat', path, stat, isSymlink: type === 'symlink' });
  }

  async #sendFile(item: Item, found: ScannedEntry): Promise<void> {
    const descriptor = ignoreVanishedFile(() =>
      openToRead(absolutePathOf(this.#options.base, item.path), found),
    );
    if (descriptor === undefined) return;
    try {
      const isSame = inodeOf(item.path, fstatSync(descriptor, { bigint: true })) === found.inode;
      if (isSame) noteSent(item, found, await this.#sendBlocks(item, found, descriptor));
    } finally {
      closeSync(descriptor);
    }
  }

  /** Returns the hashes of the blocks. */
  async #sendBlocks(
    { path, sent }: Item,
    found: ScannedEntry,
    descriptor: number,
  ): Promise<string[]> {
    const { send, key } = this.#options;
    const old = sent?.hashes ?? [];
    const hashes: string[] = [];
    const size = found.type === 'raw' ? undefined : found.size;
    let isOpen = false;
    const open = async () => {
      if (!isOpen) await send({ op: 'open', path, ...(size === undefined ? {} : { size }) });
      isOpen = true;
    };
    if (size !== undefined && sent?.size !== size) await open();
    for (const block of readBlocks(descriptor, size)) {
      const index = hashes.push(hashOf(block, key)) - 1;
      const mayHaveHoles = found.isSparse === true && size !== undefined && index >= old.length;
      if (hashes[index] === old[index] || (mayHaveHoles && isEmpty(block))) continue;
      await open();
      await send({ op: 'block', at: index * BLOCK_BYTES, mayHaveHoles }, block);
      this.sentBytes += block.length;
    }
    const isAlike = !isOpen && sent && hasSameStat(sent, found);
    if (size !== undefined && !isAlike) await this.#sendStat(path, found);
    return hashes;
  }

  async #sendPacked(paths: string[]): Promise<void> {
    if (paths.length === 0) return;
    const { base, send, isLast } = this.#options;
    for await (const piece of pack(base, paths, { isAtRest: isLast })) {
      await send({ op: 'archive' }, piece);
      this.sentBytes += piece.length;
    }
    await send({ op: 'unpacked', paths });
  }

  /** Closes the directories that do not contain this path. */
  #leaveDirectories(path: string): void {
    for (let last = this.#ancestors.at(-1); last; last = this.#ancestors.at(-1)) {
      if (path.startsWith(`${last.path}/`)) return;
      this.#ancestors.pop();
      if (last.isTouched) this.#directories.push(last);
    }
  }

  async #sendDirectories(): Promise<void> {
    for (const batch of inBatches(this.#directories.drain(), BATCH_FILES)) {
      await this.#sendPacked(batch.filter(({ hasAttributes }) => hasAttributes).map(pathOf));
      for (const { path, entry } of batch) await this.#sendStat(path, entry);
    }
  }
}

const pathOf = ({ path }: { path: string }) => path;

function noteSent(item: Item, found: ScannedEntry, hashes?: readonly string[]): void {
  // Naming the fields is several times as fast as a spread.
  const { type, mode, uid, gid, mtimeUs, size, to, inode, stamp, hasOtherNames } = found;
  const { isSure } = item;
  item.sent = {
    type,
    mode,
    uid,
    gid,
    mtimeUs,
    size,
    to,
    inode,
    stamp,
    hasOtherNames,
    hashes,
    isSure,
  };
  item.found = undefined;
}

function sizeOf({ type, size = 0, hashes = [] }: Partial<SentEntry> = {}): number {
  if (type === 'raw') return hashes.length * BLOCK_BYTES;
  return type === 'file' || type === 'packed' ? size : 0;
}
