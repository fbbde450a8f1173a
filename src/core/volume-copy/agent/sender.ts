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
  let totalBytes = 0;
  for await (const { message } of frames) {
    if (message.op === 'key') key = Buffer.from(message.key, 'base64');
    else if (message.op === 'have') {
      rows.push({ path: message.path, sent: { ...message.entry, hashes: message.hashes } });
    } else if (message.op === 'pass') {
      const { isLast } = message;
      const comparison = compare(base, rows, nowMs);
      // A stamp is reliable only some time after it was first seen (STAMP_SETTLE_MS). A file that
      // changes meanwhile gets another stamp, so the next pass reads it again.
      if (isFirst && !isLast) await wait(STAMP_SETTLE_MS);
      isFirst = false;
      const pass = new SendingPass({ ...options, key, isLast });
      if (comparison.isInSync) ({ rows } = comparison);
      else [rows, totalBytes] = [await pass.run(comparison), pass.totalBytes];
      await send({ op: 'flush' });
      const isQuiet = isLast && fileStampsDigest(base) === comparison.stamps;
      await send({ op: 'end', result: { totalBytes, sentBytes: pass.sentBytes, isQuiet } });
    }
  }
}
