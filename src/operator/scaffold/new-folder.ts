// Writes files into a new or empty folder.
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { ErrorCode } from '../../core/base/error-codes.ts';
import { OrdinalError, systemErrorCode } from '../../core/base/errors.ts';

export const CHART_FOLDER = {
  code: 'ORD_CHART',
  action: 'specify a new directory, and keep the values that you changed in a separate file',
} as const;

/** Throws OrdinalError with the given code and advice if the folder is not empty. */
export function writeNewFolder(
  folder: string,
  files: Readonly<Record<string, string>>,
  { code, action }: { code: ErrorCode; action: string },
): void {
  let names: string[] = [];
  try {
    names = readdirSync(folder);
  } catch (cause) {
    if (systemErrorCode(cause) !== 'ENOENT') {
      throw new OrdinalError(code, `${folder} is not a readable directory`, { cause });
    }
  }
  if (names.length > 0) throw new OrdinalError(code, `${folder} is not empty`, { action });
  for (const [name, text] of Object.entries(files)) {
    const path = join(folder, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
}
