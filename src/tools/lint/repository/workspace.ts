// What all renders of one run share: the user's permissions, a temporary folder, and results.
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { cacheDirectory } from '../../../cluster/host/directory/cache-directory.ts';
import {
  inputError,
  type Capabilities,
  type ProcessContextWithFolder,
} from '../render/application-source.ts';
import { cached, digestOf } from './fields.ts';

export interface RenderPermissions {
  /** No request leaves the machine, and only what is cached can be rendered. */
  readonly offline?: boolean | undefined;
  /** The plugins and commands that the repository names may run. */
  readonly allowExec?: boolean | undefined;
}

export interface Workspace extends ProcessContextWithFolder, RenderPermissions, Capabilities {
  /** The root of the user's repository. */
  readonly root: string;
  /** Cached results, because most of the work is the same for both revisions. */
  readonly results: Map<string, unknown>;
}

export type FileContentsByPath = ReadonlyMap<string, Buffer | string>;

export const computeOnce = <T>({ results }: Workspace, key: string, compute: () => T) =>
  cached(results, key, compute) as T;

export const digestOfFiles = (files: FileContentsByPath) =>
  digestOf([...files].map(([path, content]) => path + digestOf(content)).join());

/**
 * Writes the files to a new temporary folder. External programs work on such copies, and never see
 * the repository.
 */
export function writeFolder(files: FileContentsByPath, workspace: Workspace): string {
  const folder = mkdtempSync(join(workspace.folder, 'render-'));
  const made = new Map<string, unknown>();
  for (const [path, content] of files) {
    const file = join(folder, path);
    if (!file.startsWith(`${folder}${sep}`)) throw inputError(`the path ${path} is not allowed`);
    cached(made, dirname(file), () => mkdirSync(dirname(file), { recursive: true }));
    writeFileSync(file, content);
  }
  return folder;
}

/** A folder of the user's cache. Without one, downloads last only for this run. */
export function cacheFolder(name: string, workspace: Workspace): string {
  const created = (parent: string) => {
    mkdirSync(join(parent, name), { recursive: true, mode: 0o700 });
    return join(parent, name);
  };
  try {
    return created(cacheDirectory() ?? workspace.folder);
  } catch {
    return created(workspace.folder);
  }
}

/** Writes atomically, so that another run never sees a partial file. */
export function keepInCache(file: string, content: Buffer | string): void {
  const partial = `${file}.${process.pid}`;
  try {
    writeFileSync(partial, content, { mode: 0o600 });
    renameSync(partial, file);
  } catch {
    // A failed write is harmless, because the next run only repeats the work.
    if (existsSync(partial)) rmSync(partial);
  }
}

export const notCachedError = (what: string) =>
  inputError(`${what} is not in the cache, and --offline forbids downloading it`);

export const execNotAllowedError = (what: string) =>
  inputError(`${what}, which runs only with --allow-exec`);

/**
 * The environment for external programs. It has enough to start them, even through a version
 * manager, and none of the user's secrets.
 */
export const programEnvironment = ({ environment }: Workspace) =>
  Object.fromEntries(
    Object.entries(environment).filter(([name]) =>
      /^(PATH|HOME|SYSTEMROOT|(ASDF|MISE|AQUA|XDG)_\w*(DIR|HOME|VERSION|CONFIG|CONFIG_FILE|PATHS))$/i.test(
        name,
      ),
    ),
  );
