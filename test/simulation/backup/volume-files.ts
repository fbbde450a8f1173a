// Random contents for a volume, and a description of a volume by which two are compared.
import { createHash } from 'node:crypto';
import {
  appendFileSync,
  chmodSync,
  linkSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { Random } from '../../../src/core/base/random.ts';

const NAMES = ['rows', '.hidden', 'with space', '-option', 'zäh', 'line\nbreak', 'x'.repeat(120)];
const SIZES = [0, 1, 511, 4096, 70_000];

/** Adds files of all sorts. One volume in eight stays empty. */
export function fillVolume(directory: string, random: Random): void {
  const pick = <T>(values: readonly T[]) => values[random.integer(values.length)]!;
  const files: string[] = [];
  let parent = directory;
  for (let left = random.integer(8); left > 0; left--) {
    const path = join(parent, `${pick(NAMES)}-${random.integer(1e6)}`);
    const type = pick(['file', 'file', 'file', 'directory', 'symlink', 'link']);
    if (type === 'directory') mkdirSync((parent = path), { mode: pick([0o755, 0o700]) });
    else if (type === 'symlink') symlinkSync(pick(['../nowhere', '/etc/hosts']), path);
    else if (type === 'link' && files.length > 0) linkSync(pick(files), path);
    else {
      const bytes = createHash('shake128', { outputLength: pick(SIZES) }).update(random.uuid());
      writeFileSync(path, bytes.digest());
      chmodSync(path, pick([0o644, 0o600, 0o755]));
      utimesSync(path, 1e9, 1e9 + random.integer(1e8));
      files.push(path);
    }
  }
}

/** What happens between two nightly backups. */
export function changeVolume(directory: string, random: Random): void {
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    const change = random.integer(4);
    if (change === 0) rmSync(path, { recursive: true });
    else if (change === 1 && entry.isFile()) appendFileSync(path, 'one more row\n');
  }
  if (random.integer(2) === 0) fillVolume(directory, random);
}

/** Of its regular files, each of which counts for at least one byte. */
export const weightOf = (directory: string): number =>
  readdirSync(directory, { withFileTypes: true }).reduce((sum, entry) => {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) return sum + weightOf(path);
    return entry.isFile() ? sum + Math.max(lstatSync(path).size, 1) : sum;
  }, 0);

export function describeVolume(directory: string, prefix = ''): string[] {
  return readdirSync(directory)
    .toSorted()
    .flatMap((name) => {
      const path = join(directory, name);
      const stats = lstatSync(path);
      const line = `${prefix}${name} ${stats.mode.toString(8)}`;
      if (stats.isDirectory()) return [line, ...describeVolume(path, `${prefix}${name}/`)];
      if (stats.isSymbolicLink()) return `${line} -> ${readlinkSync(path)}`;
      const digest = createHash('sha1').update(readFileSync(path)).digest('hex');
      return `${line} ${stats.nlink} ${Math.floor(stats.mtimeMs / 1000)} ${digest}`;
    });
}
