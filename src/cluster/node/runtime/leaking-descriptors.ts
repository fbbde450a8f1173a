// File descriptors that child processes would inherit and that must not reach a container. Node.js
// sets close-on-exec on the descriptors that it opens, but parent processes and native add-ons may
// not.
import { openSync, readFileSync, readdirSync } from 'node:fs';

/** O_CLOEXEC of Linux, in the octal flags of /proc. */
const CLOSE_ON_EXEC = 0o2_000_000;
const STANDARD_STREAMS = 3;

/** Numbers of the descriptors above the standard streams that a child would inherit. */
export function leakingDescriptors(): number[] {
  return readdirSync('/proc/self/fd')
    .map(Number)
    .filter((fd) => fd >= STANDARD_STREAMS && isInherited(fd));
}

function isInherited(fd: number): boolean {
  try {
    const flags = /^flags:\s+(\d+)$/m.exec(readFileSync(`/proc/self/fdinfo/${fd}`, 'utf8'));
    return (Number.parseInt(flags?.[1] ?? '0', 8) & CLOSE_ON_EXEC) === 0;
  } catch {
    return false; // already closed, like the directory listing's own
  }
}

/** Opens /dev/null, which replaces leaking descriptors in a child. */
export function openDevNull(): number {
  return openSync('/dev/null', 'r');
}
