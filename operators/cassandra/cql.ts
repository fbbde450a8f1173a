// As much of Cassandra's native protocol (version 4) as it takes to log in and to run statements.
// A driver can't be given the stream of a port-forward, and would look for the other nodes.
import type { Duplex } from 'node:stream';

const OPCODE = { error: 0, startup: 1, authenticate: 3, query: 7, authResponse: 15 } as const;
const HEADER_BYTES = 9;
const QUORUM = 4;
export const BAD_CREDENTIALS = 0x100;

export interface Login {
  readonly username: string;
  readonly password: string;
}

/** Resolves with the body of the result. Errors of the server have its `code`. */
export type RunStatement = (statement: string) => Promise<Buffer>;

export const quoted = (text: string) => `'${text.replaceAll("'", "''")}'`;

function sized(lengthBytes: 2 | 4, content: string | Buffer): Buffer {
  const length = Buffer.alloc(lengthBytes);
  length.writeUIntBE(Buffer.byteLength(content), 0, lengthBytes);
  return Buffer.concat([length, Buffer.from(content)]);
}

/** One statement at a time. Whoever has opened the stream ends it. */
export async function logIn(stream: Duplex, { username, password }: Login): Promise<RunStatement> {
  const pieces: AsyncIterator<Buffer> = stream[Symbol.asyncIterator]();
  const call = async (opcode: number, ...body: Buffer[]) => {
    stream.write(Buffer.concat([Buffer.of(4, 0, 0, 0, opcode), sized(4, Buffer.concat(body))]));
    let frame = Buffer.alloc(0);
    while (frame.length < HEADER_BYTES || frame.length < HEADER_BYTES + frame.readUInt32BE(5)) {
      const piece = await pieces.next();
      if (piece.done) throw new Error('Cassandra has closed the connection');
      frame = Buffer.concat([frame, piece.value]);
    }
    const answer = frame.subarray(HEADER_BYTES);
    if (frame[4] !== OPCODE.error) return { opcode: frame[4], answer };
    const message = answer.toString('utf8', 6, 6 + answer.readUInt16BE(4));
    throw Object.assign(new Error(message), { code: answer.readUInt32BE(0) });
  };
  const options = [Buffer.of(0, 1), sized(2, 'CQL_VERSION'), sized(2, '3.0.0')];
  if ((await call(OPCODE.startup, ...options)).opcode === OPCODE.authenticate) {
    await call(OPCODE.authResponse, sized(4, `\0${username}\0${password}`));
  }
  return async (text) => (await call(OPCODE.query, sized(4, text), Buffer.of(0, QUORUM, 0))).answer;
}
