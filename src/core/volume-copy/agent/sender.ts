// The sender of a copy. It gets the receiver's file list once and then updates its own copy of that
// list, so each pass is one stream of changes without round trips.
import { compare, fileStampsDigest, type ComparisonRow } from './comparison.ts';
import type { Frame, Send } from './frames.ts';
import { SendingPass, STAMP_SETTLE_MS } from './sending-pass.ts';
import { Spool } from './spool.ts';

export interface SenderOptions {
  readonly base: string;
  readonly send: Send;
  /** By a monotonic clock. */
  readonly nowMs: () => number;
  readonly wait: (ms: number) => Promise<void>;
}

export async function runSender(frames: AsyncIterable<Frame>, options: SenderOptions) {
  const { base, send, nowMs, wait } = options;
  let rows = new Spool<ComparisonRow>();
  let key = Buffer.alloc(0);
  let isFirst = true;
  for await (const { message } of frames) {
    if (message.op === 'key') key = Buffer.from(message.key, 'base64');
    else if (message.op === 'have') {
      rows.push({ path: message.path, sent: { ...message.entry, hashes: message.hashes } });
    } else if (message.op === 'pass') {
      const { isLast } = message;
      if (isFirst && !isLast) {
        // A stamp is reliable only some time after it was first seen (STAMP_SETTLE_MS).
        const first = compare(base, rows, nowMs);
        ({ rows } = first);
        for (const path of first.gone.drain()) await send({ op: 'remove', path });
        await wait(STAMP_SETTLE_MS);
      }
      isFirst = false;
      const comparison = compare(base, rows, nowMs);
      const pass = new SendingPass({ ...options, key, isLast });
      rows = await pass.run(comparison);
      await send({ op: 'flush' });
      const isQuiet = isLast && fileStampsDigest(base) === comparison.stamps;
      const { totalBytes, sentBytes } = pass;
      await send({ op: 'end', result: { totalBytes, sentBytes, isQuiet } });
    }
  }
}
