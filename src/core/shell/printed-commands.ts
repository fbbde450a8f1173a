// Commands that we print work when they are pasted: whatever the path, and however this program was
// started. `npx` puts no `ordinal` into the user's PATH, and `npx ordinal` fetches a package of
// somebody else where ours is not installed: the name of ours is safe everywhere.
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { delimiter, dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { shellOf } from './shell.ts';

/** Of the user. */
export const shell = shellOf(process.env, process.platform);

export const word = (text: string): string => shell.word(text);

/** Of this package. */
export const ROOT = fileURLToPath(new URL('..', import.meta.url));
const PACKAGE = 'ordinalset';
/** What a shell or a login calls. */
export const PROGRAM = join(ROOT, 'bin/ordinal.js');

/** How this program is called: `root` is the folder of the package, `cwd` that of the user. */
export function programWords(
  environment: NodeJS.ProcessEnv,
  { root, cwd }: { root: string; cwd: string } = { root: ROOT, cwd: process.cwd() },
): string {
  const program = join(root, 'bin/ordinal.js');
  const isOurs = (path: string) => isSame(path, program);
  const folders = (environment['PATH'] ?? '').split(delimiter).filter((path) => !isOfNpm(path));
  if (folders.some((folder) => isOurs(linkIn(folder, 'ordinal')))) return 'ordinal';
  const isByNpm = environment['npm_execpath'] !== undefined;
  const fetched = isByNpm ? fetchedPackage(root) : undefined;
  if (fetched !== undefined) return `npx ${word(fetched)}`;
  const isHere = parents(environment['INIT_CWD'] ?? cwd).some(
    (folder) =>
      isOurs(linkIn(join(folder, 'node_modules', '.bin'), PACKAGE)) || isSame(folder, root),
  );
  return isByNpm && isHere ? `npx ${PACKAGE}` : `node ${word(program)}`;
}

/** On Windows npm makes scripts in place of links: they call the package that lies near them. */
function linkIn(folder: string, name: string): string {
  if (process.platform !== 'win32' || !existsSync(join(folder, `${name}.cmd`))) {
    return join(folder, name);
  }
  const packages = isOfNpm(folder) ? dirname(folder) : join(folder, 'node_modules');
  return join(packages, PACKAGE, 'bin/ordinal.js');
}

/** What npm puts before the user's own PATH. */
function isOfNpm(folder: string): boolean {
  return /[\\/](node_modules[\\/]\.bin|node-gyp-bin)[\\/]?$/.test(folder);
}

/** What `npx` fetches again: our name, a file, a URL. Undefined: it did not fetch this program. */
function fetchedPackage(root: string): string | undefined {
  const folder = /^(.*[\\/]_npx[\\/][^\\/]+)[\\/]node_modules[\\/]/.exec(root)?.[1];
  if (folder === undefined) return undefined;
  try {
    const { dependencies, _npx } = JSON.parse(
      readFileSync(join(folder, 'package.json'), 'utf8'),
    ) as FetchedManifest;
    const source = dependencies?.[PACKAGE] ?? '';
    // The user may have named it as it is called from their folder only.
    if (source.startsWith('file:')) return `file:${resolve(folder, source.slice('file:'.length))}`;
    return _npx?.packages?.[0] ?? PACKAGE;
  } catch {
    return PACKAGE;
  }
}

/** What `npx` writes where it has put a package. */
interface FetchedManifest {
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly _npx?: { readonly packages?: readonly string[] };
}

function parents(folder: string): string[] {
  const parent = dirname(folder);
  return parent === folder ? [folder] : [folder, ...parents(parent)];
}

function isSame(one: string, other: string): boolean {
  const [a, b] = [realPath(one), realPath(other)];
  return a !== undefined && a === b;
}

function realPath(path: string): string | undefined {
  try {
    return realpathSync(path);
  } catch {
    return undefined;
  }
}

/** `ordinal down --data-dir '/my data'`. */
export function ordinalCommand(...args: readonly string[]): string {
  return [programWords(process.env), ...args.map(word)].join(' ');
}

const VERBS =
  'adopt|audit|backup|break|container|controller|df|doctor|down|example|heal|image|install|integration|' +
  'kubeconfig|learn|link|logs|ls|mend|move|plan|reassign|reset|restore|rollout|run|save|status|ui|uninstall|up|watch|why';

/** A sentence that tells people to type `ordinal …`, with what they have to type here. */
export function asCalledHere(text: string): string {
  const pattern = new RegExp(`(?<![\\w./-])ordinal(?= (?:${VERBS})\\b)`, 'g');
  return text.replace(pattern, () => programWords(process.env));
}
