// Detects from open files whether a process uses this very directory, and not a copy of it.
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

/**
 * True if the process has a file open that lies directly in `directory`. Undefined if that cannot
 * be determined, because the process belongs to another user or the system has no /proc.
 */
export function hasOpenFiles(pid: number, directory: string): boolean | undefined {
  const descriptors = `/proc/${pid}/fd`;
  let names: string[];
  try {
    names = readdirSync(descriptors);
  } catch {
    return undefined;
  }
  const files = new Set(namesIn(directory).map((name) => fileId(join(directory, name))));
  files.delete(undefined);
  return names.some((name) => files.has(fileId(join(descriptors, name))));
}

/** A file's device and inode. Undefined if it is gone. */
export function fileId(path: string): string | undefined {
  try {
    const { dev, ino } = statSync(path);
    return `${dev}:${ino}`;
  } catch {
    return undefined;
  }
}

function namesIn(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}
