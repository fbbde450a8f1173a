// Runs commands by a shell that is there already. For every program that it starts, Node.js copies
// the page tables of the whole server, and nothing else runs meanwhile: 4 ms with 100 MB of memory,
// 20 ms with 200. A shell is small.
import type { ChildProcess } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { shellQuote } from '../../../core/base/pure/shell-words.ts';
import { READY, type CommandResult, type CommandRunner } from './command-runner.ts';

interface Running {
  readonly resolve: (exitCode: number) => void;
  readonly reject: (error: Error) => void;
}

/**
 * As `runner`, only that commands without input are run by one shell, and programs started by it.
 * `dir` receives the output of commands. It is in memory, so that they also run on a full disk.
 */
export function shellRunner(runner: CommandRunner, dir: string): CommandRunner {
  let shell: Shell | undefined;
  let count = 0;
  const current = () => {
    if (!shell) {
      rmSync(dir, { recursive: true, force: true });
      mkdirSync(dir, { recursive: true, mode: 0o700 });
    }
    if (shell?.hasEnded ?? true) shell = new Shell(runner, dir, () => `${++count}`);
    return shell!;
  };
  return {
    spawn: (argv, stdio) => runner.spawn(argv, stdio),
    run: (argv, input) => (input === undefined ? current().run(argv) : runner.run(argv, input)),
    start: (argv) => current().start(argv),
  };
}

class Shell {
  readonly #dir: string;
  /** Other ids than those of an earlier shell: its commands may still write. */
  readonly #newId: () => string;
  readonly #process: ChildProcess;
  readonly #running = new Map<string, Running>();
  #text = '';
  hasEnded = false;

  constructor(runner: CommandRunner, dir: string, newId: () => string) {
    this.#dir = dir;
    this.#newId = newId;
    this.#process = runner.spawn(['sh'], ['pipe', 'pipe', 'ignore']);
    // It ends with us: at the end of its input.
    this.#process.unref();
    const { stdin, stdout } = this.#process;
    stdin?.on('error', () => {});
    stdout?.setEncoding('utf8').on('data', (text: string) => this.#hear(text));
    this.#process.once('exit', () => (this.hasEnded = true));
    // Commands that have begun outlive it, and are still heard.
    for (const event of ['error', 'close']) this.#process.once(event, () => this.#end());
  }

  async run(argv: readonly string[]): Promise<CommandResult> {
    const id = this.#newId();
    const output = join(this.#dir, id);
    const [out, errors] = [shellQuote(output), shellQuote(`${output}.errors`)];
    const command = `( exec ${words(argv)} ) >${out} 2>${errors}`;
    const exitCode = await this.#do(id, `{ ${command}; echo "${id} $?"; } </dev/null`);
    this.#forget(id);
    return { exitCode, ...takeOutput(output) };
  }

  /** The program is the shell's own child, and a reader beside it ends when it is ready. */
  async start(argv: readonly string[]): Promise<() => void> {
    const id = this.#newId();
    const program = `${words(argv)} </dev/null ${READY}>&1 >/dev/null 2>&1`;
    await this.#do(id, `${program} | { read -r _; echo "${id} 0"; }`);
    return () => this.#forget(id);
  }

  /** Beside others; resolves with the number that it says behind its id. */
  #do(id: string, command: string): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#running.set(id, { resolve, reject });
      this.#say(`${command} &\np${id}=$!\n`);
    });
  }

  /** The shell remembers what has ended until then. */
  #forget(id: string): void {
    this.#say(`wait $p${id}; unset p${id}\n`);
  }

  #say(text: string): void {
    this.#process.stdin?.write(text);
  }

  /** Lines with the number of a command and its exit code. */
  #hear(text: string): void {
    const lines = (this.#text + text).split('\n');
    this.#text = lines.pop() ?? '';
    for (const line of lines) {
      const [id = '', exitCode] = line.split(' ');
      const running = this.#running.get(id);
      this.#running.delete(id);
      running?.resolve(Number(exitCode));
    }
  }

  #end(): void {
    this.hasEnded = true;
    for (const { reject } of this.#running.values()) reject(new Error('the shell has exited'));
    this.#running.clear();
  }
}

const words = (argv: readonly string[]): string => argv.map(shellQuote).join(' ');

function takeOutput(output: string): Pick<CommandResult, 'stdout' | 'stderr'> {
  const [stdout = '', stderr = ''] = [output, `${output}.errors`].map((path) => {
    const text = readFileSync(path, 'utf8');
    rmSync(path);
    return text;
  });
  return { stdout, stderr };
}
