// Caches V8's compiled code for a program's chunks, because compilation dominates startup time. One
// file has the startup chunks, and a second has the chunks that are loaded later.
import type { Script } from 'node:vm';
import { readCache, writeCache } from './directory/cache-directory.ts';

type Compiled = Map<number, Buffer>;

/**
 * The size of the header before each chunk's code, which holds the chunk's number and length. The
 * code is aligned, because V8 would otherwise copy it.
 */
const HEADER_BYTES = 8;
const ALIGNMENT = 8;
const aligned = (length: number) => Math.ceil(length / ALIGNMENT) * ALIGNMENT;

export class CodeCache {
  readonly #key: string;
  readonly #start: Compiled;
  #later: Compiled | undefined;
  readonly #scripts = new Map<number, Script>();
  /** The chunks that neither file has. */
  readonly #missing = new Set<number>();
  #hasStart: boolean;

  constructor(key: string) {
    this.#key = key;
    this.#start = readCompiled(key);
    this.#hasStart = this.#start.size > 0;
  }

  find(chunk: number): Buffer | undefined {
    if (this.#start.has(chunk)) return this.#start.get(chunk);
    return (this.#later ??= readCompiled(`${this.#key}-later`)).get(chunk);
  }

  add(chunk: number, script: Script): void {
    this.#scripts.set(chunk, script);
    // V8 rejects code that was compiled with other flags.
    if (script.cachedDataRejected && this.#start.has(chunk)) this.#hasStart = false;
    if (script.cachedDataRejected !== false) this.#missing.add(chunk);
  }

  /**
   * Writes the startup cache if there is none. Otherwise adds the uncached chunks to the cache of
   * chunks that are loaded later.
   */
  save(): void {
    if (this.#missing.size === 0) return;
    if (this.#hasStart) {
      const later = [...readCompiled(`${this.#key}-later`), ...this.#compiled(this.#missing)];
      writeCompiled(`${this.#key}-later`, new Map(later));
    } else this.saveAs(this.#key);
    this.#hasStart = true;
    this.#missing.clear();
  }

  /** Saves all loaded chunks as the startup cache for `key`. */
  saveAs(key: string): void {
    writeCompiled(key, this.#compiled(new Set(this.#scripts.keys())));
    this.#missing.clear();
  }

  #compiled(chunks: ReadonlySet<number>): Compiled {
    const wanted = [...this.#scripts].filter(([chunk]) => chunks.has(chunk));
    return new Map(wanted.map(([chunk, script]) => [chunk, script.createCachedData()]));
  }
}

function readCompiled(key: string): Compiled {
  const bytes = readCache(key) ?? Buffer.alloc(0);
  const compiled: Compiled = new Map();
  for (let offset = 0; offset < bytes.length;) {
    const start = offset + HEADER_BYTES;
    const length = bytes.readUInt32LE(offset + 4);
    compiled.set(bytes.readUInt32LE(offset), bytes.subarray(start, start + length));
    offset = start + aligned(length);
  }
  return compiled;
}

function writeCompiled(key: string, compiled: Compiled): void {
  const records = [...compiled].map(([chunk, code]) => {
    const record = Buffer.alloc(HEADER_BYTES + aligned(code.length));
    record.writeUInt32LE(chunk);
    record.writeUInt32LE(code.length, 4);
    code.copy(record, HEADER_BYTES);
    return record;
  });
  writeCache(key, Buffer.concat(records));
}
