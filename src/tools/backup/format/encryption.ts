// Encrypts and decrypts the files of a backup in the age format (https://age-encryption.org/v1).
import { createReadStream } from 'node:fs';
import { ReadableStream } from 'node:stream/web';
import { decodeTextFile } from '../../../core/api/meta/text-encoding.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { readStreamUpTo } from './bounded-read.ts';

export interface EncryptionOptions {
  /** Public keys (`age1…`). The backup is encrypted, and each of their identities can open it. */
  readonly recipients?: readonly string[] | undefined;
  /** Files with one such key on each line. */
  readonly recipientsFiles?: readonly string[] | undefined;
}

export interface DecryptionOptions {
  /** Files with the private keys for an encrypted backup, as `age-keygen` writes them. */
  readonly identityFiles?: readonly string[] | undefined;
}

export interface Encryption {
  /** Sorted. */
  readonly recipients: readonly string[];
  encrypt(content: Buffer): Promise<Buffer>;
  encryptPieces(
    pieces: Iterable<Buffer> | AsyncIterable<Buffer>,
  ): Promise<AsyncIterable<Uint8Array>>;
}

/** Returns undefined if no identity matches. Throws if the file is not a valid age file. */
export type Decrypt = (content: Buffer) => Promise<Buffer | undefined>;

const KEY_FILE_BYTES_MAX = 2 ** 20;
/** Each recipient adds up to 1.6 KiB to the header of every file, and time to decrypting it. */
const RECIPIENTS_MAX = 64;
const HEADER_BYTES_MAX = 128 * 1024;

/** Returns undefined if no key is given. Throws OrdinalError `ORD_BACKUP_KEY`. */
export async function openEncryption(options: EncryptionOptions): Promise<Encryption | undefined> {
  const given = (options.recipients ?? []).map((key) => ({ key, source: 'a recipient' }));
  const keys = [...given, ...(await keysIn(options.recipientsFiles ?? []))];
  if (keys.length === 0) return undefined;
  const action = 'use a public key that starts with age1; `age-keygen -y FILE` prints it';
  if (keys.length > RECIPIENTS_MAX) {
    throw keyError(`a backup can have at most ${RECIPIENTS_MAX} recipients`, 'use fewer keys');
  }
  const { Encrypter } = await import('./age-library.ts');
  const encrypter = new Encrypter();
  for (const { key, source } of keys) {
    try {
      encrypter.addRecipient(key);
    } catch {
      // The error does not quote the value, because the user may have passed a private key.
      throw keyError(`${source} is not an age public key`, action);
    }
  }
  return {
    recipients: [...new Set(keys.map(({ key }) => key))].toSorted(),
    encrypt: async (content) => bufferOf(await encrypter.encrypt(content)),
    encryptPieces: (pieces) => encrypter.encrypt(ReadableStream.from(pieces)),
  };
}

/** Throws OrdinalError `ORD_BACKUP_KEY`. */
export async function openDecryption(identityFiles: readonly string[]): Promise<Decrypt> {
  const { Decrypter } = await import('./age-library.ts');
  const decrypter = new Decrypter();
  for (const { key, source } of await keysIn(identityFiles)) {
    try {
      decrypter.addIdentity(key);
    } catch {
      const action =
        'use a file from `age-keygen`; SSH keys, plugins and passphrases are not supported';
      throw keyError(`${source} is not an age identity`, action);
    }
  }
  return async (content) => {
    const hasHeader = content.subarray(0, HEADER_BYTES_MAX).includes('\n--- ');
    if (!hasHeader) throw new Error('the age header is missing or too large');
    try {
      return bufferOf(await decrypter.decrypt(content));
    } catch (error) {
      if (errorMessage(error).includes('no identity matched')) return undefined;
      throw error;
    }
  };
}

export const keyError = (message: string, action: string) =>
  new OrdinalError('ORD_BACKUP_KEY', message, { action });

/** A file may be a pipe, so that a key from a password manager never touches the disk. */
async function keysIn(files: readonly string[]): Promise<{ key: string; source: string }[]> {
  const keys: { key: string; source: string }[] = [];
  const action = 'specify a file with one age key on each line';
  for (const file of files) {
    if (/^AGE-SECRET-KEY-/i.test(file))
      throw keyError('a key was given in place of a file', action);
    const content = await readStreamUpTo(createReadStream(file), KEY_FILE_BYTES_MAX).catch(
      (error: unknown) => {
        throw keyError(`cannot read the key file ${file}: ${errorMessage(error)}`, action);
      },
    );
    if (!content) throw keyError(`the key file ${file} is larger than 1 MiB`, action);
    const lines = decodeKeyFile(content, file).split('\n');
    const found = lines
      .map((line, index) => ({ key: line.trim(), source: `line ${index + 1} of ${file}` }))
      .filter(({ key }) => key !== '' && !key.startsWith('#'));
    if (found.length === 0) throw keyError(`the key file ${file} contains no key`, action);
    for (const key of found) keys.push(key);
  }
  return keys;
}

function decodeKeyFile(content: Buffer, file: string): string {
  try {
    return decodeTextFile(content);
  } catch (error) {
    throw new OrdinalError('ORD_BACKUP_KEY', `the key file ${file} ${errorMessage(error)}`);
  }
}

const bufferOf = (bytes: Uint8Array) => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
