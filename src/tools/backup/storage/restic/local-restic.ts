// Runs the restic of this machine.
import { spawn } from 'node:child_process';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { systemErrorCode } from '../../../../core/base/errors.ts';
import type { Environment } from '../../../../core/client/connection/proxy.ts';
import type { ExecOutcome } from '../../../../core/client/exec.ts';
import { withTemporaryCredentialFiles } from './file-variables.ts';

export interface LocalCall {
  readonly environment: Environment;
  readonly signal: AbortSignal;
  readonly stdin?: string | AsyncIterable<Buffer> | undefined;
  /** Receives standard output as it arrives. The outcome then does not include it. */
  readonly onStdout?: ((piece: Buffer) => void) | undefined;
  /**
   * Ends restic after this time. It retries every failed request for 15 minutes, even if the
   * credentials are wrong.
   */
  readonly timeoutMs?: number | undefined;
}

/** The exit codes of `timeout` for a timeout, and of the shell for a missing program. */
export const TIMED_OUT = 124;
const NOT_FOUND = 127;
/** The limit on buffered output. It is above the size limit for the objects of a backup. */
const STDOUT_BYTES_MAX = 2 ** 30;
const STDERR_BYTES_MAX = 16_384;

export const runRestic = (words: readonly string[], call: LocalCall) =>
  withTemporaryCredentialFiles(call.environment, (environment) =>
    run(words, { ...call, environment }),
  );

async function run(words: readonly string[], call: LocalCall): Promise<ExecOutcome> {
  const { environment, signal, stdin, onStdout, timeoutMs } = call;
  signal.throwIfAborted();
  const child = spawn('restic', ['--json', ...words], { env: environment, windowsHide: true });
  const pieces: Buffer[] = [];
  let stderr = Buffer.alloc(0);
  let bytes = 0;
  let isLate = false;
  // On this signal, restic removes its lock.
  const stop = () => void child.kill('SIGINT');
  const timer = timeoutMs && setTimeout(() => ((isLate = true), stop()), timeoutMs);
  signal.addEventListener('abort', stop);
  // restic reports why it has stopped reading. An input that breaks off lacks its last entry.
  pipeline(Readable.from(stdin ?? [], { objectMode: false }), child.stdin).catch(() => {});
  child.stderr.on('data', (piece: Buffer) => {
    stderr = Buffer.concat([stderr, piece]).subarray(-STDERR_BYTES_MAX);
  });
  const ended = new Promise<number>((resolve, reject) => {
    child.on('close', (code) => resolve(code ?? 137));
    child.on('error', (error) =>
      systemErrorCode(error) === 'ENOENT' ? resolve(NOT_FOUND) : reject(error),
    );
  });
  ended.catch(() => {});
  try {
    for await (const piece of child.stdout as AsyncIterable<Buffer>) {
      if (onStdout) onStdout(piece);
      else if ((bytes += piece.length) <= STDOUT_BYTES_MAX) pieces.push(piece);
      else stop();
    }
    const exitCode = await ended;
    signal.throwIfAborted();
    return { exitCode: isLate ? TIMED_OUT : exitCode, stdout: Buffer.concat(pieces), stderr };
  } finally {
    stop();
    clearTimeout(timer);
    signal.removeEventListener('abort', stop);
  }
}
