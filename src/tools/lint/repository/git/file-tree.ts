// The files of one revision. All reading goes through this, so no path and no symbolic link of a
// repository can lead outside it. Paths start at its root, which is `.`, and have forward slashes.
import { posix } from 'node:path';
import { decodeUserFile } from '../../../../core/user-files/user-file.ts';
import { buildError, inputError } from '../../render/application-source.ts';
import { cached } from '../fields.ts';

export interface TreeEntry {
  /** Git's object ID, or a marker for an edited file. Equal IDs mean equal content. */
  readonly id: string;
  readonly type: 'file' | 'link' | 'submodule';
  readonly isExecutable?: boolean;
}

export interface FileTree {
  /** By their real paths. */
  readonly entries: ReadonlyMap<string, TreeEntry>;
  /**
   * Resolves the symbolic links in a path. Undefined if the result does not exist in the
   * repository.
   */
  realPath(path: string): string | undefined;
  isFile(path: string): boolean;
  isFolder(path: string): boolean;
  /** The git submodule that the path is, or into which it leads. */
  submoduleOf(path: string): string | undefined;
  /** The paths of the files and folders in a folder, sorted. */
  list(folder: string): string[];
  /** Lists files recursively, including dangling links. */
  filesUnder(folder: string): string[];
  /** Differs between two revisions if reading the path gives something else. */
  idOf(path: string): string;
  /** `read` and `text` throw an error that says why the file cannot be read. */
  read(path: string): Buffer;
  text(path: string): string;
  /** The error for a path that is neither a file nor a folder. */
  missing(path: string): Error;
}

/** Linux's limit for nested symbolic links. */
const LINKS_MAX = 40;
/**
 * The maximum number of listed files, because links between folders can multiply a few files
 * endlessly.
 */
const LISTED_MAX = 500_000;

export const isWithin = (path: string, folder: string) =>
  folder === '.' || path === folder || path.startsWith(`${folder}/`);

export const depthOf = (path: string) => path.split('/').length;

/** An absolute path stays absolute, and is then found in no tree. */
export const pathFrom = (folder: string, path: string) =>
  folder !== '.' && /^\w[\w.-]*$/.test(path)
    ? `${folder}/${path}`
    : (posix.isAbsolute(path) ? path : posix.join(folder, path)).replace(/(?<=.)\/+$/, '');

type Reader = (path: string, entry: TreeEntry) => Buffer;

export function fileTree(entries: ReadonlyMap<string, TreeEntry>, readEntry: Reader): FileTree {
  const folders = foldersOf(entries.keys());
  const destinations = new Map<string, Destination>();
  const hasOnlyFiles = [...entries.values()].every(({ type }) => type === 'file');
  // Fast path: in a tree without links, a path that has no empty, `.` or `..` component needs no
  // resolving.
  const follow = (path: string): Destination =>
    hasOnlyFiles && !/(?:^|\/)\.{0,2}(?:\/|$)/.test(path)
      ? { path }
      : cached(destinations, path, () => destinationOf(path, entries, readEntry));
  const entryOf = (path: string) => entries.get(follow(path).path);
  const isFile = (path: string) => !follow(path).problem && entryOf(path) !== undefined;
  const isFolder = (path: string) => !follow(path).problem && folders.has(follow(path).path);
  const list = (folder: string) =>
    [...((isFolder(folder) && folders.get(follow(folder).path)) || [])]
      .sort()
      .map((name) => (folder === '.' ? name : `${folder}/${name}`));
  const missing = (path: string) =>
    follow(path).problem === undefined
      ? buildError(`${path} does not exist`)
      : inputError(`${path} ${follow(path).problem}`);
  const read = (path: string) => {
    const entry = entryOf(path);
    if (entry && isFile(path)) return readEntry(follow(path).path, entry);
    throw isFolder(path) ? buildError(`${path} is a folder`) : missing(path);
  };
  const filesUnder = (top: string) => {
    const files: string[] = [];
    let count = 0;
    const visit = (folder: string, parents: readonly string[]) => {
      const real = follow(folder).path;
      for (const path of parents.includes(real) ? [] : list(folder)) {
        if (++count > LISTED_MAX) throw inputError(`${top} has more than ${LISTED_MAX} files`);
        if (isFolder(path)) visit(path, [...parents, real]);
        else files.push(path);
      }
    };
    visit(top, []);
    return files;
  };
  return {
    entries,
    realPath: (path) => (isFile(path) || isFolder(path) ? follow(path).path : undefined),
    isFile,
    isFolder,
    submoduleOf: (path) => (entryOf(path)?.type === 'submodule' ? follow(path).path : undefined),
    list,
    filesUnder,
    idOf: (path) => entryOf(path)?.id ?? follow(path).problem ?? `${isFolder(path)}`,
    read,
    text: (path) => decodeUserFile(read(path), { name: path, code: 'ORD_CHECK_INPUT' }),
    missing,
  };
}

function foldersOf(paths: Iterable<string>) {
  const folders = new Map([['.', new Set<string>()]]);
  for (const path of paths) {
    for (let inner = path, isKnown = false; !isKnown; inner = posix.dirname(inner)) {
      isKnown = folders.has(posix.dirname(inner));
      cached(folders, posix.dirname(inner), () => new Set<string>()).add(posix.basename(inner));
    }
  }
  return folders;
}

interface Destination {
  readonly path: string;
  readonly problem?: string;
}

const OUTSIDE = { path: '/', problem: 'is outside the repository, and is therefore not read' };

function destinationOf(path: string, entries: FileTree['entries'], read: Reader): Destination {
  if (entries.get(path)?.type === 'file') return { path };
  if (posix.isAbsolute(path)) return OUTSIDE;
  const done = new Array<string>();
  const rest = path.split('/');
  for (let links = 0, name = rest.shift(); name !== undefined; name = rest.shift()) {
    if (name === '..' && done.pop() === undefined) return OUTSIDE;
    if (['', '.', '..'].includes(name)) continue;
    const here = [...done, name].join('/');
    const entry = entries.get(here);
    if (entry?.type === 'submodule') {
      return { path: here, problem: 'belongs to a git submodule, which is not read' };
    }
    if (entry?.type !== 'link') done.push(name);
    else if (++links > LINKS_MAX) return { path: '/', problem: 'is a loop of symbolic links' };
    else {
      const target = read(here, entry).toString();
      if (posix.isAbsolute(target)) return OUTSIDE;
      rest.unshift(...target.split('/'));
    }
  }
  return { path: done.join('/') || '.' };
}
