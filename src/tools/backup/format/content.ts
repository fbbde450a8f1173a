// The content of a file that is written to a location. A large one is produced piece by piece, so
// that it is never in memory as a whole.
import { createHash } from 'node:crypto';

export interface ChunkedContent {
  /** The number of bytes in all pieces. */
  readonly length: number;
  /** Produces the same bytes at each call, because an upload may be repeated. */
  pieces(): Iterable<Buffer> | AsyncIterable<Buffer>;
}

export type FileContent = Buffer | ChunkedContent;

export const piecesOf = (content: FileContent) =>
  Buffer.isBuffer(content) ? [content] : content.pieces();

/** Reads the content once for both digests. */
export async function digestsOf(content: FileContent) {
  const sha256 = createHash('sha256');
  const md5 = createHash('md5');
  for await (const piece of piecesOf(content)) for (const hash of [sha256, md5]) hash.update(piece);
  return { sha256: sha256.digest('hex'), md5: md5.digest('base64') };
}
