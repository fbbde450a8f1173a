// Prints commands that work when they are pasted, however this program was started. `npx` does not
// put `ordinal` on the PATH, and `npx ordinal` may fetch an unrelated package. So under `npx`,
// printed commands use our package's name.
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { delimiter, dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { shellOf } from './shell.ts';

/** The user's shell. */
export const shell = shellOf(process.env, process.platform);

export const quoteForUserShell = (text: string): string => shell.word(text);

/** The root folder of this package. */
export const PACKAGE_ROOT = fileURLToPath(new URL('..', import.meta.url));
const PACKAGE = 'ordinalset';
/** The entry script that shells and login services run. */
export const ENTRY_SCRIPT_PATH = join(PACKAGE_ROOT, 'bin/ordinal.js');

/** The words by which the user runs this program. `root` is the package directory. */
export function programInvocation(
  environment: NodeJS.ProcessEnv,
  { root, cwd }: { root: string; cwd: string } = { root: PACKAGE_ROOT, cwd: process.cwd() },
): string[] {
  const program = join(root, 'bin/ordinal.js');
  const isOurs = (path: string) => isSame(path, program);
  const folders = (environment['PATH'] ?? '').split(delimiter).filter((path) => !isOfNpm(path));
  if (folders.some((folder) => isOurs(linkIn(folder, 'ordinal')))) return ['ordinal'];
  const isByNpm = environment['npm_execpath'] !== undefined;
  const fetched = isByNpm ? fetchedPackage(root) : undefined;
  if (fetched !== undefined) return ['npx', fetched];
  const isHere = parents(environment['INIT_CWD'] ?? cwd).some(
    (folder) =>
      isOurs(linkIn(join(folder, 'node_modules', '.bin'), PACKAGE)) || isSame(folder, root),
  );
  return isByNpm && isHere ? ['npx', PACKAGE] : ['node', program];
}

/**
 * On Windows, npm creates .cmd shims instead of symlinks. This returns the script that they run.
 */
function linkIn(folder: string, name: string): string {
  if (process.platform !== 'win32' || !existsSync(join(folder, `${name}.cmd`))) {
    return join(folder, name);
  }
  const packages = isOfNpm(folder) ? dirname(folder) : join(folder, 'node_modules');
  return join(packages, PACKAGE, 'bin/ordinal.js');
}

/** True for the folders that npm prepends to the PATH. */
function isOfNpm(folder: string): boolean {
  return /[\\/](node_modules[\\/]\.bin|node-gyp-bin)[\\/]?$/.test(folder);
}

/** The package spec (name, file or URL) with which `npx` fetched this program, if it did. */
function fetchedPackage(root: string): string | undefined {
  const folder = /^(.*[\\/]_npx[\\/][^\\/]+)[\\/]node_modules[\\/]/.exec(root)?.[1];
  if (folder === undefined) return undefined;
  try {
    const { dependencies, _npx } = JSON.parse(
      readFileSync(join(folder, 'package.json'), 'utf8'),
    ) as FetchedManifest;
    const source = dependencies?.[PACKAGE] ?? '';
    // Make the path absolute, because the path that the user typed was relative to their working
    // directory at that time.
    if (source.startsWith('file:')) return `file:${resolve(folder, source.slice('file:'.length))}`;
    return _npx?.packages?.[0] ?? PACKAGE;
  } catch {
    return PACKAGE;
  }
}

/** The package.json in the cache folder of `npx`. */
interface FetchedManifest {
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly _npx?: { readonly packages?: readonly string[] };
}

function parents(folder: string): string[] {
  const parent = dirname(folder);
  return parent === folder ? [folder] : [folder, ...parents(parent)];
}

function isSame(one: string, other: string): boolean {
  const a = realPath(one);
  const b = realPath(other);
  return a !== undefined && a === b;
}

function realPath(path: string): string | undefined {
  try {
    return realpathSync(path);
  } catch {
    return undefined;
  }
}

/** Formats a quoted command line for this program, such as `ordinal down --data-dir '/my data'`. */
export function ordinalCommand(...args: readonly string[]): string {
  return [...programInvocation(process.env), ...args].map(quoteForUserShell).join(' ');
}

/** The same inside a sentence, where backticks mark a command. */
export const quotedOrdinal = (...args: readonly string[]): string =>
  `\`${ordinalCommand(...args)}\``;
