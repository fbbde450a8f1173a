// Writes a stream of rewritten entries into a directory with GNU tar, which supports owners,
// extended attributes, links and devices, as Node does not.
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { ARCHIVE_END } from '../../../../core/archive/tar-encode.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { runOrThrow, type CommandRunner } from '../../runtime/command-runner.ts';
import type { RewriterOutput } from './layer-rewriter.ts';

/** How much of tar's stderr is kept for the error message. */
const ERROR_TEXT_MAX = 4000;

/** tar's read size in blocks of 512 bytes, which matches the size of an input chunk. */
const READ_BLOCKS = 512;

const DISK_FULL = /No space left|Wrote only|quota exceeded/i;

export interface ExtractionOptions {
  readonly runner: CommandRunner;
  readonly directory: string;
  /** `single`: the user namespace maps only one owner. */
  readonly ids: 'all' | 'single';
}

export class TarExtraction implements RewriterOutput {
  readonly #options: ExtractionOptions;
  /** Bytes to write and paths to remove, in order. */
  #queue: (Buffer | string)[] = [];
  #tar: RunningTar | undefined;

  constructor(options: ExtractionOptions) {
    this.#options = options;
  }

  write(bytes: Buffer): void {
    if (bytes.length > 0) this.#queue.push(bytes);
  }

  remove(path: string): void {
    this.#queue.push(path);
  }

  /** Sends the queued entries to tar and resolves when it can accept more. */
  async flush(): Promise<void> {
    const queue = this.#queue;
    this.#queue = [];
    let bytes: Buffer[] = [];
    for (const item of queue) {
      if (typeof item !== 'string') bytes.push(item);
      else {
        await this.#write(bytes);
        bytes = [];
        await this.#remove(item);
      }
    }
    await this.#write(bytes);
  }

  /** Resolves when everything is in the directory. */
  async finish(): Promise<void> {
    await this.flush();
    await this.#endTar();
  }

  /** Aborts the extraction, and resolves when tar has stopped writing. */
  async abort(): Promise<void> {
    this.#queue = [];
    this.#tar?.process.stdin?.destroy();
    await this.#tar?.closed;
    this.#tar = undefined;
  }

  async #write(bytes: readonly Buffer[]): Promise<void> {
    if (bytes.length === 0) return;
    this.#tar ??= startTar(this.#options);
    await this.#tar.write(bytes);
  }

  /**
   * Deletes an extracted path. tar cannot delete, so the tar process is ended first, and a new tar
   * process continues afterwards.
   */
  async #remove(path: string): Promise<void> {
    await this.#endTar();
    const { runner, directory } = this.#options;
    await runOrThrow(runner, ['rm', '-rf', '--', `${directory}/${path}`], {
      code: 'ORD_IMAGE_STORE',
      what: 'cannot unpack the layer',
    });
  }

  async #endTar(): Promise<void> {
    const tar = this.#tar;
    if (!tar) return;
    await tar.write([ARCHIVE_END]);
    tar.process.stdin?.end();
    this.#tar = undefined;
    await tar.closed;
    if (tar.process.exitCode !== 0) throw tar.failure();
  }
}

interface RunningTar {
  readonly process: ChildProcess;
  /** Never rejects. */
  readonly closed: Promise<unknown>;
  /** Resolves when tar can take more, possibly before it has read this. Throws if it has exited. */
  write(bytes: readonly Buffer[]): Promise<void>;
  failure(): OrdinalError;
}

function startTar({ runner, directory, ids }: ExtractionOptions): RunningTar {
  const owners = ids === 'all' ? ['--same-owner', '--numeric-owner'] : ['--no-same-owner'];
  const attributes = ['--preserve-permissions', '--xattrs', '--xattrs-include=*'];
  // Large reads save context switches.
  const input = ['--file=-', `--blocking-factor=${READ_BLOCKS}`];
  const argv = ['tar', '--extract', ...input, '--directory', directory, ...owners, ...attributes];
  // We have sanitized all names, so tar need not check for dangerous names, which would cost a
  // second pass over links. The timestamps of directories are set after their contents are written.
  const order = ['--absolute-names', '--delay-directory-restore', '--warning=no-timestamp'];
  const child = runner.spawn([...argv, ...order], ['pipe', 'ignore', 'pipe']);
  let errors = '';
  let isOver = false;
  let taken = Promise.resolve();
  const closed = once(child, 'close').catch((error: Error) => (errors += error.message));
  void closed.then(() => (isOver = true));
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    if (errors.length < ERROR_TEXT_MAX) errors += text;
    // Stops tar on a full disk. It would otherwise continue with the remaining files and keep the
    // disk full.
    if (DISK_FULL.test(errors)) child.stdin?.destroy();
  });
  // A broken pipe means that tar has exited, and its stderr has the reason.
  child.stdin?.on('error', () => {});
  const failure = () => tarFailure(errors, child.exitCode);
  return {
    process: child,
    closed,
    failure,
    async write(bytes) {
      const before = taken;
      // Joins the parts, because one large write costs a tenth as much as many small ones.
      const [first = ARCHIVE_END] = bytes;
      const all = bytes.length === 1 ? first : Buffer.concat(bytes);
      taken = new Promise((resolve) => child.stdin?.write(all, () => resolve()));
      // Waits only for the previous write, so that the next part is prepared while tar reads this
      // one.
      await Promise.race([before, closed]);
      if (isOver) throw failure();
    },
  };
}

function tarFailure(errors: string, exitCode: number | null): OrdinalError {
  const lines = errors.trim().split('\n').slice(0, 3).join('; ');
  const detail = lines || `tar exited with code ${exitCode}`;
  if (DISK_FULL.test(errors)) {
    return new OrdinalError('ORD_IMAGE_STORE_FULL', `cannot unpack the layer: ${detail}`, {
      action: 'Free space on the disk of the data directory.',
    });
  }
  const isForeign = /not found|No such file or directory$|ENOENT|unrecognized option/.test(errors);
  const hint = isForeign ? { action: 'Install GNU tar (Debian: tar).' } : {};
  return new OrdinalError('ORD_IMAGE_STORE', `cannot unpack the layer: ${detail}`, hint);
}
