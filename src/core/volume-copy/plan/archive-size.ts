// Estimates the space that an archive takes when it is unpacked, from `tar --list --verbose
// --block-number`.

/**
 * How many characters of each line are kept. The file name can have 4,096 bytes, but only the
 * fields before it are needed.
 */
const LINE_START_LENGTH = 200;
const ENTRY = /^block (\d+): (?:(\S)\S+ \S+ +(\d+)|\*\*)/;

export class ArchiveSize {
  bytes = 0;
  inodes = 0;
  readonly #blockBytes: number;
  #line = '';
  #file: { readonly block: number; readonly bytes: number } | undefined;

  /** `blockBytes` is the unit in which the file system allocates space. */
  constructor(blockBytes: number) {
    this.#blockBytes = blockBytes;
  }

  push(text: string): void {
    const lines = (this.#line + text).split('\n');
    this.#line = (lines.pop() ?? '').slice(0, LINE_START_LENGTH);
    for (const line of lines) this.#add(line);
  }

  #add(line: string): void {
    const [, block, type, size] = ENTRY.exec(line) ?? [];
    if (block === undefined) return;
    if (this.#file) {
      // The holes of a sparse file take space neither in the archive nor on the disk.
      const stored = Math.min(this.#file.bytes, (Number(block) - this.#file.block) * 512);
      this.bytes += Math.ceil(stored / this.#blockBytes) * this.#blockBytes;
    }
    this.#file = type === '-' ? { block: Number(block), bytes: Number(size) } : undefined;
    if (type === 'd') this.bytes += this.#blockBytes;
    if (type !== undefined && type !== 'h') this.inodes++;
  }
}
