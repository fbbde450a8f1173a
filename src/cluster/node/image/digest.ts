// Content digests (`sha256:…`), with which downloads are verified before they are used.
import { createHash, type Hash } from 'node:crypto';
import { digestErrorMessage } from './reference.ts';

/** The digest with the default algorithm, SHA-256. */
export function digestOf(bytes: Uint8Array | string): string {
  return `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
}

/** A streaming hash with the algorithm of `digest`. */
export function hashFor(digest: string): Hash {
  return createHash(digest.slice(0, digest.indexOf(':')));
}

/** Ends the hash: is this the content that `digest` names? */
export function isHashOf(hash: Hash, digest: string): boolean {
  return hash.digest('hex') === digest.slice(digest.indexOf(':') + 1);
}

export function isContentOf(bytes: Uint8Array, digest: string): boolean {
  return isHashOf(hashFor(digest).update(bytes), digest);
}

/** Digests that can be checked; others are refused before anything is fetched. */
export function isDigest(value: unknown): value is string {
  return typeof value === 'string' && digestErrorMessage(value) === undefined;
}
