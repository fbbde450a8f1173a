// Output pipes for exec'd programs. Node connects children through sockets, which cannot be
// reopened by path, so `echo x > /dev/stderr` would fail. FIFOs can be reopened. Creating FIFOs
// needs a process, so they are created in batches and reused.
import { constants, mkdirSync, openSync, rmSync } from 'node:fs';
import { Socket } from 'node:net';
import { join } from 'node:path';
import { runOrThrow, type CommandRunner } from './command-runner.ts';

const BATCH_SIZE = 12;
const { O_NONBLOCK, O_RDONLY, O_WRONLY } = constants;

/** A pipe, with the child's end as a file descriptor and our end as a stream. */
export interface ExecPipe {
  /** Close it once the child has been started. */
  readonly childFd: number;
  readonly stream: Socket;
}

export class ExecPipes {
  readonly #dir: string;
  readonly #runner: CommandRunner;
  #free: string[] = [];
  #made = 0;
  #making: Promise<void> | undefined;

  /** Empties `dir` of an earlier kubelet's pipes. */
  constructor(dir: string, runner: CommandRunner) {
    this.#dir = dir;
    this.#runner = runner;
    rmSync(dir, { recursive: true, force: true });
    mkdirSync(dir, { mode: 0o711 });
  }

  /**
   * A pipe to read from what the child writes. Throws OrdinalError `ORD_EXEC` when no pipe can be
   * made.
   */
  async open(): Promise<ExecPipe> {
    const path = await this.#take();
    const ours = openSync(path, O_RDONLY | O_NONBLOCK);
    const childFd = openSync(path, O_WRONLY);
    const stream = new Socket({ fd: ours, readable: true, writable: false });
    stream.once('close', () => this.#giveBack(path, stream.readableEnded));
    return { childFd, stream };
  }

  async #take(): Promise<string> {
    for (;;) {
      const path = this.#free.pop();
      if (path !== undefined) return path;
      this.#making ??= this.#make().finally(() => (this.#making = undefined));
      await this.#making;
    }
  }

  async #make(): Promise<void> {
    const numbers = Array.from({ length: BATCH_SIZE }, () => this.#made++);
    const paths = numbers.map((number) => join(this.#dir, `${number}`));
    await runOrThrow(this.#runner, ['mkfifo', '-m', '666', ...paths], {
      code: 'ORD_EXEC',
      what: 'cannot create pipes',
    });
    this.#free.push(...paths);
  }

  /** Reuses a pipe only if it was read to its end, because any other may still have a writer. */
  #giveBack(path: string, drained: boolean): void {
    if (drained) this.#free.push(path);
    else rmSync(path, { force: true });
  }
}
