// The part of Cassandra's native protocol (version 4) that is needed to log in and run statements.
// A driver cannot take the stream of a port-forward, and would try to connect to the other nodes.
import type { Duplex } from 'node:stream';

const PROTOCOL_VERSION = 4;
const OPCODE = { error: 0, startup: 1, authenticate: 3, query: 7, authResponse: 15 } as const;
/** The version, the flags, the stream ID, the opcode and the length of the body. */
const HEADER_BYTES = 9;
const OPCODE_OFFSET = 4;
const LENGTH_OFFSET = 5;
const CONSISTENCY_QUORUM = 4;
const BAD_CREDENTIALS = 0x100;

export interface Login {
  readonly username: string;
  readonly password: string;
}

/** Resolves with the body of the result. If the server refuses, the error has its `code`. */
export type RunStatement = (statement: string) => Promise<Buffer>;

export const quoteCqlString = (text: string) => `'${text.replaceAll("'", "''")}'`;

export const isLoginRefused = (error: unknown) =>
  (error as { code?: unknown }).code === BAD_CREDENTIALS;

function withLength(lengthBytes: 2 | 4, content: string | Buffer): Buffer {
  const length = Buffer.alloc(lengthBytes);
  length.writeUIntBE(Buffer.byteLength(content), 0, lengthBytes);
  return Buffer.concat([length, Buffer.from(content)]);
}

const isComplete = (frame: Buffer) =>
  frame.length >= HEADER_BYTES && frame.length >= HEADER_BYTES + frame.readUInt32BE(LENGTH_OFFSET);

async function readResponse(chunks: AsyncIterator<Buffer>) {
  let frame = Buffer.alloc(0);
  while (!isComplete(frame)) {
    const chunk = await chunks.next();
    if (chunk.done) throw new Error('Cassandra closed the connection');
    frame = Buffer.concat([frame, chunk.value]);
  }
  const opcode = frame[OPCODE_OFFSET];
  const body = frame.subarray(HEADER_BYTES);
  if (opcode !== OPCODE.error) return { opcode, body };
  const message = body.toString('utf8', 6, 6 + body.readUInt16BE(4));
  throw Object.assign(new Error(message), { code: body.readUInt32BE(0) });
}

/**
 * Logs in over `stream`, and returns a function that runs one statement at a time. The caller
 * closes the stream.
 */
export async function logIn(stream: Duplex, { username, password }: Login): Promise<RunStatement> {
  const chunks: AsyncIterator<Buffer> = stream[Symbol.asyncIterator]();
  const request = (opcode: number, ...body: Buffer[]) => {
    const header = Buffer.of(PROTOCOL_VERSION, 0, 0, 0, opcode);
    stream.write(Buffer.concat([header, withLength(4, Buffer.concat(body))]));
    return readResponse(chunks);
  };

  const oneOption = [Buffer.of(0, 1), withLength(2, 'CQL_VERSION'), withLength(2, '3.0.0')];
  const { opcode } = await request(OPCODE.startup, ...oneOption);
  if (opcode === OPCODE.authenticate) {
    await request(OPCODE.authResponse, withLength(4, `\0${username}\0${password}`));
  }
  return async (statement) => {
    const parameters = Buffer.of(0, CONSISTENCY_QUORUM, 0);
    return (await request(OPCODE.query, withLength(4, statement), parameters)).body;
  };
}
