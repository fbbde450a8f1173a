// Distinguishes a data directory from a user's folder that happens to contain a `store` or `pki`
// entry. Ordinal never writes to such a user's folder, or removes anything from it.
import { closeSync, openSync, readFileSync, readSync, readdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { OrdinalError } from '../../../core/base/errors.ts';
import { crypto } from '../../../core/base/late-builtins.ts';
import type { DataDirectory } from './data-directory.ts';
import { readServerRecord } from './server-record.ts';

/** The value of the first field of owner.json, in every version. */
export const OWNER_MARK = 'ordinal';

/**
 * Whether an Ordinal server has used the directory. An early build left no marker and is recognized
 * by its files.
 */
export function isOrdinalDirectory(directory: DataDirectory): boolean {
  return (
    hasMark(directory.ownerFile) ||
    hasStore(join(directory.store, 'store.mdb')) ||
    readServerRecord(directory) !== undefined ||
    hasAuthority(join(directory.pki, 'ca.crt')) ||
    hasAbilities(directory.abilitiesFile)
  );
}

/** The non-empty files and folders whose names Ordinal would use. */
export function existingReservedNames(directory: DataDirectory): string[] {
  return Object.values(directory)
    .filter((path) => path !== directory.root && !isAbsentOrEmpty(path))
    .map((path) => basename(path));
}

/**
 * Throws OrdinalError `ORD_DATA_DIR_FOREIGN` if Ordinal's files would mix with or hide the user's
 * files in the directory.
 */
export function assertNoForeignFiles(directory: DataDirectory): void {
  const names = existingReservedNames(directory);
  if (names.length === 0 || isOrdinalDirectory(directory)) return;
  throw foreignDirectoryError(directory, names, 'choose another directory with --data-dir');
}

export function foreignDirectoryError(
  { root }: DataDirectory,
  names: readonly string[],
  action: string,
): OrdinalError {
  const message = `${root} is not an Ordinal data directory and already contains ${names.join(', ')}`;
  return new OrdinalError('ORD_DATA_DIR_FOREIGN', message, { action });
}

function isAbsentOrEmpty(path: string): boolean {
  try {
    const found = statSync(path);
    return found.isDirectory() ? readdirSync(path).length === 0 : found.size === 0;
  } catch {
    return true;
  }
}

function readJson(path: string): Record<string, unknown> {
  try {
    return (JSON.parse(readFileSync(path, 'utf8')) ?? {}) as Record<string, unknown>;
  } catch {
    return {};
  }
}

function hasMark(path: string): boolean {
  return readJson(path)['application'] === OWNER_MARK;
}

function hasAbilities(path: string): boolean {
  const { bootId, version, abilities } = readJson(path);
  return typeof bootId === 'string' && typeof version === 'string' && abilities !== undefined;
}

function hasAuthority(path: string): boolean {
  try {
    const { X509Certificate } = crypto();
    return new X509Certificate(readFileSync(path)).subject === 'CN=ordinal-ca';
  } catch {
    return false;
  }
}

/** The header of a store of format 1 (storage/legacy-file.ts). */
const STORE_HEAD = Buffer.from('ORDS\0\0\0\x01', 'latin1');
const CHUNK_BYTES = 1024 * 1024;

/** Searches the whole file for the header, because LMDB can put it on any page. */
function hasStore(path: string): boolean {
  let descriptor: number;
  try {
    descriptor = openSync(path, 'r');
  } catch {
    return false;
  }
  try {
    const chunk = Buffer.alloc(CHUNK_BYTES);
    for (let position = 0; ;) {
      const length = readSync(descriptor, chunk, 0, chunk.length, position);
      if (chunk.subarray(0, length).includes(STORE_HEAD)) return true;
      if (length < chunk.length) return false;
      position += length - STORE_HEAD.length; // the header may span two chunks
    }
  } finally {
    closeSync(descriptor);
  }
}
