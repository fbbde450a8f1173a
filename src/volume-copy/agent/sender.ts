// The end of a copy that reads. It is told once what the receiver has and keeps that up to date
// itself, so a pass is one stream of changes, without questions and answers.
import { closeSync, fstatSync, statfsSync } from 'node:fs';
import { brotliCompressSync, constants } from 'node:zlib';
import { BLOCK_BYTES, blockReader, hashOf, isEmpty, openToRead } from './blocks.ts';
import type { Entry, Frame, Send } from './frames.ts';
import { pack, withAttributes } from './tar.ts';
import { flush, inodeOf, parentOf, placeOf, scan, unlessGone, volumeOf } from './volumes.ts';
import type { Found } from './volumes.ts';

export interface SenderOptions {
  readonly base: string;
  readonly send: Send;
  /** By a clock that nobody sets. */
  readonly nowMs: () => number;
  readonly wait: (ms: number) => Promise<void>;
}

/** What the receiver has at a path. */
interface Sent extends Entry {
  readonly hashes?: readonly string[];
  /** Of the file that it is a copy of. */
  readonly inode?: string;
  /** As long as the file has this stamp it is as it was sent; absent: it has to be read again. */
  readonly sureStamp?: string | undefined;
}

/**
 * A write in the same tick of the file system's clock as the one before leaves the stamp as it is.
 * So a stamp counts only if it was seen this long before its file was read: a tick is a second at
 * most, and no two clocks are compared.
 */
const SETTLE_MS = 2000;
/** There, writes through a mapping never change a time. */
const TMPFS = 0x01_02_19_94;
const FAST = { params: { [constants.BROTLI_PARAM_QUALITY]: 0 } };

export async function runSender(frames: AsyncIterable<Frame>, options: SenderOptions) {
  const sender = new Sender(options);
  for await (const { message } of frames) {
    if (message.op === 'key') sender.key = Buffer.from(message.key, 'base64');
    else if (message.op === 'have') {
      sender.sent.set(message.path, { ...message.entry, hashes: message.hashes });
    } else if (message.op === 'pass') await sender.pass(message.isLast);
  }
}

class Sender {
  readonly sent = new Map<string, Sent>();
  /** Of hashes. */
  key = Buffer.alloc(0);
  readonly #options: SenderOptions;
  readonly #readBlocks = blockReader();
  /** By path: its stamp, and when that was first seen. */
  #seen: Map<string, { stamp: string; sinceMs: number }> | undefined;
  /** Of this pass: paths at which the receiver has removed or made something. */
  #replaced = new Set<string>();
  /** Of this pass: paths whose stamp counts. */
  #settled = new Set<string>();
  #sentBytes = 0;

  constructor(options: SenderOptions) {
    this.#options = options;
  }

  async pass(isLast: boolean): Promise<void> {
    const { base, send, wait } = this.#options;
    if (!this.#seen && !isLast) {
      this.#scan();
      await wait(SETTLE_MS);
    }
    const found = this.#scan();
    const changed = [...found.keys()].filter((path) => !this.#isAsSent(path, found));
    [this.#replaced, this.#sentBytes] = [new Set(), 0];
    this.#settled = new Set(isLast ? [] : this.#settle(changed, found));
    const mayHaveAttributes = (path: string) => /^(file|directory)$/.test(found.get(path)!.type);
    const marked = await withAttributes(base, changed.filter(mayHaveAttributes));
    for (const path of marked) {
      const entry = found.get(path);
      if (entry?.type === 'file') found.set(path, { ...entry, type: 'packed' });
    }
    const arriving = await this.#setAsideRenamed(changed, found);
    await this.#removeOthers(found, new Set(changed));
    for (const path of changed) await this.#sendOne(path, found.get(path)!, arriving.get(path));
    const isPacked = (path: string) => marked.has(path) || found.get(path)?.type === 'packed';
    await this.#sendPacked(changed.filter(isPacked), found, isLast);
    await this.#sendLinks(found);
    await this.#sendDirectories(changed, found);
    await send({ op: 'flush' });
    const sizes = [...found].map(([path, entry]) => this.#sizeOf(path, entry));
    const totalBytes = sizes.reduce((sum, size) => sum + size, 0);
    const isQuiet = isLast && haveSameStamps(found, this.#scan());
    await send({ op: 'end', result: { totalBytes, sentBytes: this.#sentBytes, isQuiet } });
  }

  #sizeOf(path: string, { type, size }: Found): number {
    if (type === 'raw') return (this.sent.get(path)?.hashes?.length ?? 0) * BLOCK_BYTES;
    return type === 'file' || type === 'packed' ? size : 0;
  }

  #scan(): Map<string, Found> {
    const found = scan(this.#options.base);
    const [before, nowMs] = [this.#seen, this.#options.nowMs()];
    this.#seen = new Map();
    for (const [path, { type, stamp }] of found) {
      // A socket is made by who listens.
      if (type === 'socket') found.delete(path);
      const seen = before?.get(path);
      this.#seen.set(path, seen?.stamp === stamp ? seen : { stamp, sinceMs: nowMs });
    }
    return found;
  }

  /** A file that has attributes is `packed` as sent, and still a `file` as found. */
  #isAsSent(path: string, found: Map<string, Found>): boolean {
    const [entry, sent] = [found.get(path)!, this.sent.get(path)];
    return sent?.sureStamp === entry.stamp && sent.to === entry.to;
  }

  /**
   * Those whose stamp counts. A write through a mapping changes the stamp only if its page is
   * clean: so they are flushed before they are read.
   */
  #settle(paths: readonly string[], found: Map<string, Found>): string[] {
    const { base, nowMs } = this.#options;
    const volumes = [...found.keys()].filter((path) => !path.includes('/'));
    const honest = volumes.filter(
      (path) => found.get(path)?.type !== 'raw' && statfsSync(placeOf(base, path)).type !== TMPFS,
    );
    const untilMs = nowMs() - SETTLE_MS;
    const settled = paths.filter(
      (path) => honest.includes(volumeOf(path)) && this.#seen!.get(path)!.sinceMs <= untilMs,
    );
    flush(
      base,
      settled.filter((path) => found.get(path)?.type === 'file'),
    );
    return settled;
  }

  #note(path: string, entry: Found, hashes?: readonly string[]): void {
    const sureStamp = this.#settled.has(path) ? entry.stamp : undefined;
    this.sent.set(path, { ...entry, sureStamp, ...(hashes ? { hashes } : {}) });
  }

  /** Files that have another name now wait under a third: the old one may be needed, or go. */
  async #setAsideRenamed(changed: readonly string[], found: Map<string, Found>) {
    const arriving = new Map<string, { from: string; sent: Sent }>();
    const files = [...this.sent].filter(([, { type }]) => type === 'file');
    const oldNames = new Map(files.map(([path, { inode }]) => [inode, path]));
    for (const path of changed) {
      const { type, inode } = found.get(path)!;
      const old = type === 'file' ? oldNames.get(inode) : undefined;
      if (old === undefined || old === path) continue;
      let from = `${volumeOf(path)}/.ordinal-move-${arriving.size}`;
      while (found.has(from) || this.sent.has(from)) from += '-';
      await this.#options.send({ op: 'rename', path: old, to: from });
      arriving.set(path, { from, sent: this.sent.get(old)! });
      this.sent.delete(old);
      this.#replaced.add(old);
    }
    return arriving;
  }

  /** What is gone, or can't be changed into what is there now. */
  async #removeOthers(found: Map<string, Found>, changed: ReadonlySet<string>): Promise<void> {
    for (const [path, { type, to }] of this.sent) {
      const entry = found.get(path);
      const fits = entry?.type === type && entry.to === to && type !== 'packed';
      if (entry && (fits || !changed.has(path))) continue;
      if (!path.includes('/')) throw new Error('one volume is raw, and the other is not');
      await this.#remove(path);
    }
  }

  async #remove(path: string): Promise<void> {
    await this.#options.send({ op: 'remove', path });
    this.sent.delete(path);
    this.#replaced.add(path);
  }

  async #sendOne(path: string, entry: Found, renamed?: { from: string; sent: Sent }) {
    const { send } = this.#options;
    const { type, to = '' } = entry;
    if (renamed) {
      await send({ op: 'rename', path: renamed.from, to: path });
      this.sent.set(path, { ...renamed.sent, sureStamp: undefined });
    }
    const isNew = !this.sent.has(path);
    if (isNew || renamed) this.#replaced.add(path);
    if (type === 'file' || type === 'raw') await this.#sendFile(path, entry);
    else if (type === 'directory') {
      if (isNew) await send({ op: 'directory', path });
      this.#note(path, entry);
    } else if (type === 'symlink') {
      if (isNew) await send({ op: 'symlink', path, to });
      await this.#sendStat(path, entry);
      this.#note(path, entry);
    }
  }

  async #sendStat(path: string, { mode, uid, gid, mtimeUs, type }: Entry): Promise<void> {
    const stat = { mode, uid, gid, mtimeUs };
    await this.#options.send({ op: 'stat', path, stat, isSymlink: type === 'symlink' });
  }

  async #sendFile(path: string, entry: Found): Promise<void> {
    const descriptor = unlessGone(() => openToRead(placeOf(this.#options.base, path)));
    if (descriptor === undefined) return;
    try {
      const isSame = inodeOf(path, fstatSync(descriptor, { bigint: true })) === entry.inode;
      if (isSame) await this.#sendBlocks(path, entry, descriptor);
    } finally {
      closeSync(descriptor);
    }
  }

  async #sendBlocks(path: string, entry: Found, descriptor: number): Promise<void> {
    const { send } = this.#options;
    const sent = this.sent.get(path);
    const [old, hashes] = [sent?.hashes ?? [], [] as string[]];
    const size = entry.type === 'raw' ? undefined : entry.size;
    let isOpen = false;
    const open = async () => {
      if (!isOpen) await send({ op: 'open', path, ...(size === undefined ? {} : { size }) });
      isOpen = true;
    };
    if (size !== undefined && sent?.size !== size) await open();
    for (const block of this.#readBlocks(descriptor, size)) {
      const index = hashes.push(hashOf(block, this.key)) - 1;
      const mayHaveHoles = entry.isSparse && size !== undefined && index >= old.length;
      if (hashes[index] === old[index] || (mayHaveHoles && isEmpty(block))) continue;
      await open();
      const message = { op: 'block', at: index * BLOCK_BYTES, mayHaveHoles } as const;
      await send(message, brotliCompressSync(block, FAST));
      this.#sentBytes += block.length;
    }
    const isAlike = !isOpen && sent && STAT_FIELDS.every((field) => sent[field] === entry[field]);
    if (size !== undefined && !isAlike) await this.#sendStat(path, entry);
    this.#note(path, entry, hashes);
  }

  async #sendPacked(paths: string[], found: Map<string, Found>, isAtRest: boolean): Promise<void> {
    if (paths.length === 0) return;
    const { base, send } = this.#options;
    for await (const piece of pack(base, paths, { isAtRest })) {
      await send({ op: 'archive' }, piece);
      this.#sentBytes += piece.length;
    }
    await send({ op: 'unpacked', paths });
    for (const path of paths) this.#note(path, found.get(path)!);
  }

  /** Also those that are as they were, if their file was made anew. */
  async #sendLinks(found: Map<string, Found>): Promise<void> {
    for (const [path, entry] of found) {
      const { type, to = '' } = entry;
      if (type !== 'link') continue;
      if (this.sent.has(path) && this.#replaced.has(to)) await this.#remove(path);
      if (!this.sent.has(to)) continue;
      if (!this.sent.has(path)) await this.#options.send({ op: 'link', path, to });
      this.#note(path, entry);
    }
  }

  /** Last, as all that is made in a directory changes its time. */
  async #sendDirectories(changed: readonly string[], found: Map<string, Found>): Promise<void> {
    const replaced = [...this.#replaced];
    for (const path of new Set([
      ...changed,
      ...replaced.map(parentOf),
      ...replaced.map(volumeOf),
    ])) {
      const entry = found.get(path);
      if (entry?.type === 'directory') await this.#sendStat(path, entry);
    }
  }
}

const STAT_FIELDS = ['mode', 'uid', 'gid', 'mtimeUs'] as const;

function haveSameStamps(before: Map<string, Found>, after: Map<string, Found>): boolean {
  const isSame = ([path, { stamp }]: [string, Found]) => after.get(path)?.stamp === stamp;
  return before.size === after.size && [...before].every(isSame);
}
