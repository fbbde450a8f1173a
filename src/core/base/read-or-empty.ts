// Reads files and directories for callers that treat a missing or unreadable one as empty.
import { readdirSync, readFileSync } from 'node:fs';

export function readTextOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

export function readDirectoryOrEmpty(path: string): string[] {
  try {
    return readdirSync(path);
  } catch {
    return [];
  }
}
