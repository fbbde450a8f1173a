// Reads registries.yaml from disk, and warns if other users can read its logins.
import { readFile, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { systemErrorCode } from '../../../../core/base/errors.ts';
import { noRegistries } from './endpoints.ts';
import { readRegistriesFile, type RegistriesFile } from './registries-file.ts';

/** The mode bits that let other users read a file, and traverse a folder. */
const OTHERS_READ = 0o044;
const OTHERS_PASS = 0o011;

/** A missing file counts as empty. Throws OrdinalError `ORD_REGISTRIES_FILE`. */
export async function loadRegistries(path: string): Promise<RegistriesFile> {
  try {
    const folder = dirname(path);
    const file = readRegistriesFile(await readFile(path), { folder });
    const hasLogin = [...file.configs.values()].some(({ login }) => login !== undefined);
    if (!hasLogin || !(await isOpen(path, folder))) return file;
    const note = `other users can read the credentials in this file; run: chmod 600 ${path}`;
    return { ...file, notes: [...file.notes, note] };
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return { ...noRegistries, notes: [] };
    throw error;
  }
}

async function isOpen(path: string, folder: string): Promise<boolean> {
  const [file, around] = await Promise.all([stat(path), stat(folder)]);
  return (file.mode & OTHERS_READ) !== 0 && (around.mode & OTHERS_PASS) !== 0;
}
