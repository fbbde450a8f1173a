// Ends a request in which no byte moves any more. undici's own timeouts do not see an upload that
// is still leaving the buffer of its socket.
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { readFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { humanDuration } from '../../../../core/api/meta/duration.ts';
import { systemClock, type Timer } from '../../../../core/base/clock.ts';

/** Looks are counted instead of time, so that a process that was busy or asleep sees no stall. */
const LOOKS = 15;
/** An upload is handed over in pieces of this size, each of which shows progress. */
const PIECE_BYTES = 64 * 1024;
const SENDING = 'undici:client:sendHeaders';

export class StallError extends Error {
  readonly silentMs: number;

  constructor(silentMs: number) {
    super(`no byte has moved for ${humanDuration(silentMs)}`);
    this.silentMs = silentMs;
  }
}

export class StallWatch {
  readonly #stalled = new AbortController();
  /** Aborts with a StallError. */
  readonly signal: AbortSignal = this.#stalled.signal;
  readonly #limitMs: number;
  readonly #authorization: string;
  #socket: Socket | undefined;
  #queue: string | undefined;
  #quietLooks = 0;
  #timer: Timer | undefined;

  /** The request is recognized by the value of its header `authorization`. */
  constructor(limitMs: number, authorization: string) {
    this.#limitMs = limitMs;
    this.#authorization = authorization;
    subscribe(SENDING, this.#onSending);
    this.#schedule();
  }

  /** Passes a body on, and notes its progress. */
  async *watching(body: Iterable<Buffer> | AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    this.#quietLooks = 0;
    for await (const piece of body) {
      for (let at = 0; at < piece.length; at += PIECE_BYTES) {
        yield piece.subarray(at, at + PIECE_BYTES);
        this.#quietLooks = 0;
      }
    }
  }

  stop(): void {
    unsubscribe(SENDING, this.#onSending);
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  readonly #onSending = (message: unknown) => {
    const { headers, socket } = message as { headers: string; socket: Socket };
    if (headers.includes(this.#authorization)) this.#socket ??= socket;
  };

  #schedule(): void {
    this.#timer = systemClock.schedule(this.#limitMs / LOOKS, () => void this.#look());
  }

  async #look(): Promise<void> {
    const queue = this.#quietLooks > 0 ? await sendQueueOf(this.#socket) : undefined;
    if (!this.#timer) return;
    if (queue && this.#queue && queue !== this.#queue) this.#quietLooks = 0;
    this.#queue = queue ?? this.#queue;
    if (++this.#quietLooks > LOOKS) this.#stalled.abort(new StallError(this.#limitMs));
    else this.#schedule();
  }
}

/** How many bytes the other end has not confirmed yet. Only Linux tells that. */
async function sendQueueOf(socket: Socket | undefined): Promise<string | undefined> {
  if (!socket?.localPort || !socket.remotePort) return undefined;
  const table = `/proc/self/net/${socket.remoteFamily === 'IPv6' ? 'tcp6' : 'tcp'}`;
  const [local, remote] = [socket.localPort, socket.remotePort].map((port) =>
    port.toString(16).padStart(4, '0'),
  );
  const text = await readFile(table, 'latin1').catch(() => '');
  return new RegExp(`:${local} \\w+:${remote} 01 (\\w+):`, 'i').exec(text)?.[1];
}
