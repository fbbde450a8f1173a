// Files of the machine that may change at any time, such as /etc/resolv.conf after it joined
// another network.
import { statSync } from 'node:fs';
import { readTextOrEmpty } from '../../../core/base/read-or-empty.ts';

/** The host's nameservers and search domains. */
export const RESOLV_CONF = '/etc/resolv.conf';
/** The minimum interval between checks for a changed file. */
const POLL_MS = 1000;

/** Returns a getter for the file's current parsed content. A missing file is parsed as ''. */
export function cachedFileReader<T>(path: string, parse: (text: string) => T): () => T {
  let known: { version: string; value: T } | undefined;
  let lookedMs = -Infinity;
  return () => {
    const nowMs = performance.now();
    if (known && nowMs - lookedMs < POLL_MS) return known.value;
    lookedMs = nowMs;
    const version = versionOf(path);
    if (known?.version !== version) known = { version, value: parse(readTextOrEmpty(path)) };
    return known.value;
  };
}

function versionOf(path: string): string {
  try {
    const { dev, ino, size, mtimeMs } = statSync(path);
    return [dev, ino, size, mtimeMs].join(' ');
  } catch {
    return 'none';
  }
}
