// The protocol between sender and receiver. Each frame has a JSON message and a binary payload.

export interface Stat {
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly mtimeUs: number;
}

export interface Entry extends Stat {
  /**
   * `link`: a hard link. `packed`: entries that only tar can create: pipes, devices, and files with
   * extended attributes or ACLs. `raw`: a volume without a file system.
   */
  readonly type: 'file' | 'directory' | 'symlink' | 'link' | 'packed' | 'socket' | 'raw';
  readonly size: number;
  /** The target of a symbolic or hard link. */
  readonly to?: string;
}

export interface PassResult {
  /** The size of all files. */
  readonly totalBytes: number;
  /** The bytes that differed, and so were sent. */
  readonly sentBytes: number;
  /** No file changed during the pass. Only the last pass checks this. */
  readonly isQuiet: boolean;
  /** From the receiver: the paths whose owner it could not set. */
  readonly unowned?: readonly string[];
}

/**
 * A message between sender and receiver. Each path begins with its volume's number, and stores one
 * byte of the file name in each character.
 */
export type Message =
  // From the receiver.
  | { op: 'key'; key: string }
  | { op: 'have'; path: string; entry: Entry; hashes: string[] }
  | { op: 'ready' }
  // From the command.
  | { op: 'pass'; isLast: boolean }
  // From the sender.
  | { op: 'remove' | 'directory'; path: string }
  | { op: 'rename' | 'link' | 'symlink'; path: string; to: string }
  | { op: 'open'; path: string; size?: number }
  | { op: 'block'; at: number; mayHaveHoles: boolean }
  | { op: 'stat'; path: string; stat: Stat; isSymlink: boolean }
  | { op: 'archive' | 'flush' }
  | { op: 'unpacked'; paths: string[] }
  // From the sender. The receiver echoes it once it has applied all earlier messages.
  | { op: 'end'; result: PassResult };

export interface Frame {
  readonly message: Message;
  readonly bytes: Buffer;
}

export type Send = (message: Message, bytes?: Buffer) => Promise<void>;

const HEAD_BYTES = 8;

export function encodeFrame(message: Message, bytes: Buffer = Buffer.alloc(0)): Buffer {
  const text = Buffer.from(JSON.stringify(message));
  const head = Buffer.alloc(HEAD_BYTES);
  head.writeUInt32BE(text.length, 0);
  head.writeUInt32BE(bytes.length, 4);
  return Buffer.concat([head, text, bytes]);
}

/** Drops an incomplete frame at the end of the input. */
export async function* readFrames(input: AsyncIterable<Buffer>): AsyncGenerator<Frame> {
  let pieces: Buffer[] = [];
  let length = 0;
  let needed = HEAD_BYTES;
  for await (const piece of input) {
    pieces.push(piece);
    length += piece.length;
    if (length < needed) continue;
    let rest = Buffer.concat(pieces);
    for (needed = HEAD_BYTES; rest.length >= needed; needed = HEAD_BYTES) {
      const textEnd = HEAD_BYTES + rest.readUInt32BE(0);
      needed = textEnd + rest.readUInt32BE(4);
      if (rest.length < needed) break;
      const message = JSON.parse(rest.toString('utf8', HEAD_BYTES, textEnd)) as Message;
      yield { message, bytes: rest.subarray(textEnd, needed) };
      rest = rest.subarray(needed);
    }
    pieces = [rest];
    length = rest.length;
  }
}
