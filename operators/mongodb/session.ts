// Commands to one mongod, in its wire protocol (OP_MSG), after a login by SCRAM-SHA-256.
import type { Duplex } from 'node:stream';
import { logInByScram } from 'ordinalset';
import { decode, encode, int32, type Document } from './bson.ts';

/** One command at a time. A refusal is thrown with the server's `code`. */
export type Run = <T = Document>(command: Document, database?: string) => Promise<T>;

const OP_MSG = 2013;
/** The header, the flags and the kind of the one section. */
const HEAD_BYTES = 21;
const BYTES_MAX = 48_000_000;

export function message(document: Document, responseTo = 0): Buffer {
  const body = encode(document);
  const head = [HEAD_BYTES + body.length, 1, responseTo, OP_MSG, 0].map(int32);
  return Buffer.concat([...head, Buffer.of(0), body]);
}

export async function* messagesOf(stream: Duplex): AsyncGenerator<Document, void> {
  let bytes = Buffer.alloc(0);
  for await (const piece of stream) {
    bytes = Buffer.concat([bytes, piece as Buffer]);
    while (bytes.length >= HEAD_BYTES) {
      const size = bytes.readUInt32LE();
      if (bytes.readInt32LE(12) !== OP_MSG || size > BYTES_MAX) throw new Error('no mongod');
      if (bytes.length < size) break;
      yield decode(bytes.subarray(HEAD_BYTES, size));
      bytes = bytes.subarray(size);
    }
  }
}

export function commandsOver(stream: Duplex): Run {
  const replies = messagesOf(stream);
  return async <T>(command: Document, $db = 'admin') => {
    stream.write(message({ ...command, $db, $readPreference: { mode: 'primaryPreferred' } }));
    const { value: reply } = await replies.next();
    if (!reply) throw new Error('the connection has ended');
    const { code, codeName, errmsg } = (reply['writeConcernError'] ?? reply) as Document;
    if (code) throw Object.assign(new Error(`${String(errmsg)} (${String(codeName)})`), { code });
    return reply as T;
  };
}

/** Without a user as the members log in to each other, which works before there is a set. */
export async function logIn(stream: Duplex, password: string, user = '__system', db = 'local') {
  const run = commandsOver(stream);
  const start = { saslStart: 1, mechanism: 'SCRAM-SHA-256', options: { skipEmptyExchange: true } };
  await logInByScram({ user, password }, async (text, isFirst) => {
    const command = isFirst ? start : { saslContinue: 1, conversationId: 1 };
    return String((await run({ ...command, payload: Buffer.from(text) }, db))['payload']);
  });
  return run;
}
