// Messages over TCP: each has its length in two bytes in front (RFC 1035 4.2.2).
import type { Duplex } from 'node:stream';

/** Calls `onMessage` for every whole message. */
export function readMessages(connection: Duplex, onMessage: (message: Buffer) => void): void {
  let buffered = Buffer.alloc(0);
  connection.on('data', (chunk: Buffer) => {
    buffered = Buffer.concat([buffered, chunk]);
    while (buffered.length >= 2 && buffered.length >= 2 + buffered.readUInt16BE(0)) {
      const end = 2 + buffered.readUInt16BE(0);
      const message = Buffer.from(buffered.subarray(2, end));
      buffered = buffered.subarray(end);
      onMessage(message);
    }
  });
}

export function withLengthPrefix(message: Buffer): Buffer {
  const length = Buffer.alloc(2);
  length.writeUInt16BE(message.length);
  return Buffer.concat([length, message]);
}
