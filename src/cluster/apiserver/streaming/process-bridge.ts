// Connects a container process to a client's channels, over either WebSocket or SPDY.
import { PassThrough, type Readable, type Writable } from 'node:stream';
import { finished, pipeline } from 'node:stream/promises';
import type { Status } from '../../../core/api/generated/types.ts';
import { bulkTransfer } from '../../../core/base/bulk-transfer.ts';
import type { RemoteProcess } from '../../../core/base/node-connection.ts';
import type { ProcessResponse } from '../api-request.ts';
import { exitStatus } from './process-status.ts';

/** A client's side of exec or attach; absent streams weren't asked for. */
export interface ProcessChannels {
  readonly stdin: Readable | undefined;
  readonly stdout: Writable | undefined;
  readonly stderr: Writable | undefined;
  /** Calls back with columns and rows whenever the client's terminal changes. */
  onResize(resize: (width: number, height: number) => void): void;
  /** Calls back once when the client has gone. */
  onGone(gone: () => void): void;
  /** Sends the status, when all output is sent, and ends the connection gracefully. */
  finish(status: Partial<Status>): Promise<void>;
}

const ignore = () => {};

function held(output: Readable | undefined): Readable | undefined {
  if (!output) return undefined;
  const buffer = new PassThrough();
  pipeline(output, buffer).catch(ignore);
  return buffer;
}

/**
 * Starts buffering a process's output, which would be lost if it exited before the client connects.
 */
export function bufferOutput(process: RemoteProcess): RemoteProcess {
  return {
    stdin: process.stdin,
    stdout: held(process.stdout) ?? process.stdout,
    stderr: held(process.stderr),
    exitCode: process.exitCode,
    resize: (width, height) => process.resize(width, height),
    kill: () => process.kill(),
  };
}

/**
 * Copies a process's output to the client. Keeps draining it after the client has disconnected,
 * because the process would otherwise block or die.
 */
async function copyOutput(from: Readable | undefined, to: Writable | undefined): Promise<void> {
  if (!from) {
    to?.end();
    return;
  }
  // Listen now, because the client may disconnect at any time and its errors need a handler.
  const sent = to && finished(to, { readable: false });
  sent?.catch(ignore);
  if (!to) from.resume();
  else {
    from.pipe(to);
    to.once('close', () => from.unpipe(to).resume());
  }
  await finished(from, { writable: false }).catch(() => to?.destroy());
  await sent;
}

/**
 * Resolves when the process has ended, all output was sent and the client has received the exit
 * status (API-736). A process that outlives its client still reads all input that the client sent,
 * followed by EOF.
 */
export async function bridgeProcess(
  process: RemoteProcess,
  channels: ProcessChannels,
  { goesOn = false }: Pick<ProcessResponse, 'goesOn'> = {},
): Promise<void> {
  let state: 'running' | 'gone' | 'ended' = 'running';
  channels.onGone(() => {
    if (state === 'ended') return;
    state = 'gone';
    if (!goesOn) process.kill();
  });
  const wasLeft = () => state === 'gone';
  channels.onResize((width, height) => process.resize(width, height));
  if (!process.stdin) channels.stdin?.resume();
  else if (channels.stdin) pipeline(channels.stdin, process.stdin).catch(ignore);
  else process.stdin.end();
  // Copy errors mean that the client or the process has gone, and both are handled below.
  const copying = Promise.all([
    copyOutput(process.stdout, channels.stdout).catch(ignore),
    copyOutput(process.stderr, channels.stderr).catch(ignore),
  ]);
  const transfer = bulkTransfer();
  for (const stream of [channels.stdin, process.stdout]) stream?.on('data', transfer.add);
  await copying;
  transfer.end();
  const status = await exitStatus(process.exitCode);
  if (wasLeft()) return;
  state = 'ended';
  await channels.finish(status);
}
