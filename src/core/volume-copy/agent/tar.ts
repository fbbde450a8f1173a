// Uses GNU tar for the things that Node.js has no API for: pipes, devices, extended attributes and
// ACLs.
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { OWNER_REFUSED } from '../plan/tar-messages.ts';
import { pathToBuffer } from './volumes.ts';

/**
 * SELinux labels and NFS ACLs are excluded. They are on every file, and are valid only at the
 * source.
 */
const ATTRIBUTES = [
  '--numeric-owner',
  '--acls',
  '--xattrs',
  '--xattrs-include=*',
  '--xattrs-exclude=security.selinux',
  '--xattrs-exclude=system.nfs4*',
];
const CREATE = ['--create', '--format=posix', '--no-recursion', '--null', '--files-from=-'];
const COMPLAINT_CHARS_MAX = 2000;

export interface Tar {
  readonly child: ChildProcessWithoutNullStreams;
  /** Throws with tar's error output unless it exits with one of these codes. */
  ended(...codes: number[]): Promise<void>;
}

function startTar(base: string, words: readonly string[]): Tar {
  const child = spawn('env', ['LC_ALL=C', 'tar', ...ATTRIBUTES, ...words], { cwd: base });
  let complaint = '';
  child.stderr.on('data', (piece: Buffer) => {
    complaint = (complaint + piece.toString()).slice(0, COMPLAINT_CHARS_MAX);
  });
  // If tar stops reading, its error output has the reason.
  child.stdin.on('error', () => {});
  const code = new Promise<number | null>((resolve) => {
    child.on('close', resolve).on('error', () => resolve(null));
  });
  return {
    child,
    async ended(...codes) {
      if (!codes.includes((await code) ?? -1)) throw new Error(`GNU tar: ${complaint.trim()}`);
    },
  };
}

function startWithPaths(base: string, paths: readonly string[], words: readonly string[]): Tar {
  const tar = startTar(base, [...CREATE, ...words]);
  tar.child.stdin.end(pathToBuffer(paths.map((path) => `${path}\0`).join('')));
  return tar;
}

/** The exit code of tar for files that have changed while it read them. */
const CHANGED = 1;
const FAILED = 2;

/** Returns the paths that have extended attributes or ACLs. */
export async function pathsWithExtendedAttributes(
  base: string,
  paths: readonly string[],
): Promise<Set<string>> {
  const marked = new Set<string>();
  if (paths.length === 0) return marked;
  // With /dev/null as the archive, tar does not read file contents. Its listing puts a mark after
  // the mode of each file that has attributes, as `ls` does.
  const words = ['--file=/dev/null', '-vv', '--quoting-style=c', '--ignore-failed-read'];
  const tar = startWithPaths(base, paths, words);
  let begun = '';
  for await (const piece of tar.child.stdout.setEncoding('latin1')) {
    const lines = `${begun}${piece as string}`.split('\n');
    begun = lines.pop() ?? '';
    for (const line of lines) {
      const [, name] = /^\S{10}[*+] [^"]*"((?:[^"\\]|\\.)*)"/.exec(line) ?? [];
      if (name !== undefined) marked.add(unquoted(name).replace(/\/$/, ''));
    }
  }
  await tar.ended(0, CHANGED);
  return marked;
}

const ESCAPES: Readonly<Record<string, number>> = { a: 7, b: 8, t: 9, n: 10, v: 11, f: 12, r: 13 };

const unquoted = (name: string) =>
  name.replace(/\\([0-7]{3}|.)/g, (_, sign: string) => {
    const code = sign.length === 3 ? Number.parseInt(sign, 8) : ESCAPES[sign];
    return code === undefined ? sign : String.fromCharCode(code);
  });

/** Archives only these paths. While the application runs, they may change or disappear. */
export async function* pack(
  base: string,
  paths: readonly string[],
  { isAtRest }: { isAtRest: boolean },
): AsyncGenerator<Buffer> {
  const lenient = isAtRest ? [] : ['--ignore-failed-read'];
  const tar = startWithPaths(base, paths, ['--file=-', '--sparse', ...lenient]);
  yield* tar.child.stdout as AsyncIterable<Buffer>;
  await tar.ended(0, isAtRest ? 0 : CHANGED);
}

export interface Unpacking extends Tar {
  /** Returns the paths whose owner it could not set. Throws after any other error. */
  unpacked(): Promise<string[]>;
}

export function startUnpacking(base: string): Unpacking {
  const tar = startTar(base, ['--extract', '--file=-', '--same-owner', '--preserve-permissions']);
  let messages = '';
  tar.child.stderr.on('data', (piece: Buffer) => (messages += piece.toString()));
  const unpacked = async () => {
    await tar.ended(0, FAILED);
    // Skip tar's last line, which only says that there were errors.
    const paths = messages
      .split('\n')
      .slice(0, -2)
      .map((line) => OWNER_REFUSED.exec(line)?.[1] ?? '');
    if (paths.length === 0 || paths.includes('') || !messages.endsWith('previous errors\n'))
      await tar.ended(0);
    return paths.filter(Boolean);
  };
  return { ...tar, unpacked };
}
