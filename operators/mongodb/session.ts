// Sends commands to one mongod in its wire protocol (OP_MSG). A driver cannot be used, because it
// cannot take the stream of a port-forward and would try to connect to the other members.
import type { Duplex } from 'node:stream';
import { connect } from 'node:tls';
import { deserialize, serialize } from 'bson';
import { logInByScram } from 'ordinalset';

export type Document = Record<string, unknown>;

/** Runs one command at a time. If the server refuses it, the error has the server's `code`. */
export type RunCommand = <T = Document>(command: Document, database?: string) => Promise<T>;

const OP_MSG = 2013;
/** The message header, the flag bits and the kind of the only section. */
const HEADER_BYTES = 21;
const OPCODE_OFFSET = 12;
/** MongoDB's maxMessageSizeBytes. */
const MAX_MESSAGE_BYTES = 48_000_000;

/** The server's error code, or undefined for another error, such as a broken connection. */
export function errorCode(error: unknown): number | undefined {
  const { code } = error as { code?: unknown };
  return typeof code === 'number' ? code : undefined;
}

export function encodeMessage(document: Document, responseTo = 0): Buffer {
  const body = serialize(document, { ignoreUndefined: true });
  const header = Buffer.alloc(HEADER_BYTES);
  const requestId = 1;
  for (const [at, value] of [HEADER_BYTES + body.length, requestId, responseTo, OP_MSG].entries())
    header.writeInt32LE(value, at * 4);
  return Buffer.concat([header, body]);
}

export async function* readMessages(stream: Duplex): AsyncGenerator<Document, void> {
  let buffered = Buffer.alloc(0);
  for await (const chunk of stream) {
    buffered = Buffer.concat([buffered, chunk as Buffer]);
    while (buffered.length >= HEADER_BYTES) {
      const size = buffered.readUInt32LE();
      if (buffered.readInt32LE(OPCODE_OFFSET) !== OP_MSG || size > MAX_MESSAGE_BYTES) {
        throw new Error('the response is not in the MongoDB wire protocol');
      }
      if (buffered.length < size) break;
      yield deserialize(buffered.subarray(HEADER_BYTES, size), { promoteBuffers: true });
      buffered = buffered.subarray(size);
    }
  }
}

/**
 * The certificate is not verified, because the operator has to reach a member whose certificate has
 * expired. The API server has chosen the pod, and SCRAM proves that the member knows the key.
 */
export function wrapInTls(socket: Duplex): Duplex {
  const stream = connect({ socket, rejectUnauthorized: false });
  socket.on('error', (error) => stream.destroy(error));
  // A pending read receives the error. This listener prevents an unhandled error when the
  // connection is aborted and nothing is reading.
  return stream.on('error', () => {});
}

export function commandRunnerFor(stream: Duplex): RunCommand {
  const replies = readMessages(stream);
  return async <T>(command: Document, database = 'admin') => {
    // Without a read preference, a secondary refuses to read.
    const $readPreference = { mode: 'primaryPreferred' };
    stream.write(encodeMessage({ ...command, $db: database, $readPreference }));
    const { value: reply } = await replies.next();
    if (!reply) throw new Error('the connection was closed');
    const { code, codeName, errmsg } = (reply['writeConcernError'] ?? reply) as Document;
    if (code) throw Object.assign(new Error(`${String(errmsg)} (${String(codeName)})`), { code });
    return reply as T;
  };
}

/**
 * Authenticates with SCRAM-SHA-256. The default is the internal user of the members, whose password
 * is the keyfile. It works even before the replica set is initiated.
 */
export async function logIn(
  stream: Duplex,
  password: string,
  user = '__system',
  database = 'local',
): Promise<RunCommand> {
  const run = commandRunnerFor(stream);
  const start = { saslStart: 1, mechanism: 'SCRAM-SHA-256', options: { skipEmptyExchange: true } };
  await logInByScram({ user, password }, async (text, isFirst) => {
    const command = isFirst ? start : { saslContinue: 1, conversationId: 1 };
    const reply = await run({ ...command, payload: Buffer.from(text) }, database);
    return String(reply['payload']);
  });
  return run;
}
