// Builds the kustomization of -k if it has `helmCharts`. kustomize itself would download them into
// the user's folder.
import { readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { join, parse, relative, sep } from 'node:path';
import { decodeUserFile } from '../../../core/user-files/user-file.ts';
import { inputError, type ProcessContextWithFolder } from '../render/application-source.ts';
import { pathFrom, type FileTree } from './git/file-tree.ts';
import { tryGitOutput } from './git/run-git.ts';
import { readKustomization } from './render/kustomization-file.ts';
import { buildKustomization } from './render/run-kustomize.ts';
import { revisionsOf } from './revision.ts';

export async function kustomizeWithCharts(given: string, tools: ProcessContextWithFolder) {
  const folder = realpathSync(given);
  const top = await tryGitOutput(['rev-parse', '--show-toplevel'], { ...tools, cwd: folder }).catch(
    () => undefined,
  );
  const root = top ?? parse(folder).root;
  const tree = diskTree(root);
  const [revision] = revisionsOf(
    [tree],
    { remotes: [], tags: [] },
    { ...tools, root, results: new Map() },
  );
  if (!revision) return [];
  const kustomization = readKustomization(tree, relative(root, folder).replaceAll(sep, '/') || '.');
  return [...(await buildKustomization(kustomization, revision))];
}

/**
 * A file tree that reads directly from the disk. Its `entries` are empty, because the tree may be
 * the whole disk.
 */
function diskTree(root: string): FileTree {
  const realPath = (path: string) => {
    if (path.startsWith('/') || !statSync(join(root, path), { throwIfNoEntry: false }))
      return undefined;
    const real = relative(root, realpathSync(join(root, path))).replaceAll(sep, '/') || '.';
    return /^\.\.(\/|$)/.test(real) ? undefined : real;
  };
  const statsOf = (path: string) =>
    realPath(path) === undefined ? undefined : statSync(join(root, path));
  const isFile = (path: string) => statsOf(path)?.isFile() === true;
  const isFolder = (path: string) => statsOf(path)?.isDirectory() === true;
  const list = (folder: string) =>
    readdirSync(join(root, folder))
      .sort()
      .map((name) => pathFrom(folder, name));
  const filesUnder = (folder: string, parents: (string | undefined)[] = []): string[] =>
    parents.includes(realPath(folder))
      ? []
      : list(folder).flatMap((entry) =>
          isFolder(entry) ? filesUnder(entry, [...parents, realPath(folder)]) : [entry],
        );
  const missing = (path: string) => inputError(`${join(root, path)} does not exist in ${root}`);
  const read = (path: string) => {
    if (!isFile(path)) throw missing(path);
    return readFileSync(join(root, path));
  };
  const text = (path: string) =>
    decodeUserFile(read(path), { name: path, code: 'ORD_CHECK_INPUT' });
  return {
    entries: new Map(),
    idOf: (path) => path,
    realPath,
    isFile,
    isFolder,
    submoduleOf: () => undefined,
    list,
    filesUnder,
    missing,
    read,
    text,
  };
}
