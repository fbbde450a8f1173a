// Runs commands through a long-lived shell, which is cheap to fork. Each spawn from Node.js copies
// the server's page tables and blocks it: 4 ms at 100 MB of memory, 20 ms at 200 MB.
import type { ChildProcess } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { shellQuote } from '../../../core/base/pure/shell-words.ts';
import { READY_DESCRIPTOR, type CommandResult, type CommandRunner } from './command-runner.ts';

interface Running {
  readonly resolve: (exitCode: number) => void;
  readonly reject: (error: Error) => void;
}

/**
 * Wraps `runner` so that one shell handles `start` and commands without input. `dir` receives the
 * output of commands, and is in memory so that commands still run when the disk is full.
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
  /** IDs must differ from an earlier shell's, whose commands may still write output. */
  readonly #newId: () => string;
  readonly #process: ChildProcess;
  readonly #running = new Map<string, Running>();
  #text = '';
  hasEnded = false;

  constructor(runner: CommandRunner, dir: string, newId: () => string) {
    this.#dir = dir;
    this.#newId = newId;
    this.#process = runner.spawn(['sh'], ['pipe', 'pipe', 'ignore']);
    // The shell exits with us, when its stdin closes.
    this.#process.unref();
    const { stdin, stdout } = this.#process;
    stdin?.on('error', () => {});
    stdout?.setEncoding('utf8').on('data', (text: string) => this.#hear(text));
    this.#process.once('exit', () => (this.hasEnded = true));
    // Running commands outlive the shell and can still report their results.
    for (const event of ['error', 'close']) this.#process.once(event, () => this.#end());
  }

  async run(argv: readonly string[]): Promise<CommandResult> {
    const id = this.#newId();
    const output = join(this.#dir, id);
    const out = shellQuote(output);
    const errors = shellQuote(`${output}.errors`);
    const command = `( exec ${words(argv)} ) >${out} 2>${errors}`;
    const exitCode = await this.#do(id, `{ ${command}; echo "${id} $?"; } </dev/null`);
    this.#forget(id);
    return { exitCode, ...takeOutput(output) };
  }

  /** The program is a child of the shell. A reader in the pipeline reports when it is ready. */
  async start(argv: readonly string[]): Promise<() => void> {
    const id = this.#newId();
    const program = `${words(argv)} </dev/null ${READY_DESCRIPTOR}>&1 >/dev/null 2>&1`;
    await this.#do(id, `${program} | { read -r _; echo "${id} 0"; }`);
    return () => this.#forget(id);
  }

  /** Runs `command` in the background and resolves with the number that it prints after its ID. */
  #do(id: string, command: string): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#running.set(id, { resolve, reject });
      this.#say(`${command} &\np${id}=$!\n`);
    });
  }

  /** Reaps the job, which the shell would otherwise remember. */
  #forget(id: string): void {
    this.#say(`wait $p${id}; unset p${id}\n`);
  }

  #say(text: string): void {
    this.#process.stdin?.write(text);
  }

  /** Parses lines with a command's ID and exit code. */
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
