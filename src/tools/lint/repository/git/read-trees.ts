// Reads a commit and the working tree as file trees. Nothing is checked out.
import { spawnSync } from 'node:child_process';
import { lstatSync, readFileSync, readlinkSync } from 'node:fs';
import { join, posix } from 'node:path';
import { errorMessage, systemErrorCode } from '../../../../core/base/errors.ts';
import { inputError } from '../../render/application-source.ts';
import { fileTree, type FileTree, type TreeEntry } from './file-tree.ts';
import { gitEnvironment, runGit, type Git } from './run-git.ts';

/** The size limit of a file. The largest manifests, which are CRDs, have a few MiB. */
const FILE_MIB_MAX = 32;
/** When git is run to read a file, it also reads neighbouring files up to this total size. */
const BATCH_BYTES_MAX = 8 * 2 ** 20;
/**
 * Files up to this size are cached. Small files, such as kustomizations, are needed many times, and
 * many of them are identical.
 */
const KEPT_BYTES_MAX = 16 * 2 ** 10;
const EXECUTABLE = '100755';
const TYPES: Readonly<Record<string, TreeEntry['type']>> = { 120000: 'link', 160000: 'submodule' };

const recordsOf = (output: string) => output.split('\0').filter(Boolean);
const tooLarge = (path: string) => inputError(`${path} is larger than ${FILE_MIB_MAX} MiB`);

/** The files that git tracks or would add, as they are on the disk. */
export async function workingTree(git: Git): Promise<FileTree> {
  const status = ['--porcelain', '--untracked-files=all', '--no-renames', '-z'];
  const [index, changes] = await Promise.all([
    runGit(['ls-files', '--stage', '-z'], git),
    runGit(['status', '--ignore-submodules=dirty', ...status], git),
  ]);
  const entries = new Map<string, TreeEntry>();
  for (const record of recordsOf(index)) {
    const [, mode = '', id = '', path = ''] = /^(\d+) (\w+) \d\t(.*)$/s.exec(record) ?? [];
    entries.set(path, { id, type: TYPES[mode] ?? 'file', isExecutable: mode === EXECUTABLE });
  }
  for (const record of recordsOf(changes).filter((candidate) => candidate[1] !== ' ')) {
    const path = record.slice(3);
    const isDeleted = record[1] === 'D' && record[0] !== 'U';
    const stats = isDeleted ? undefined : lstatSync(join(git.cwd, path), { throwIfNoEntry: false });
    const id = `edited ${path}`;
    if (stats?.isSymbolicLink()) entries.set(path, { id, type: 'link' });
    else if (stats?.isFile()) entries.set(path, { id, type: 'file' });
    else if (stats && entries.get(path)?.type === 'submodule') {
      entries.set(path, { id, type: 'submodule' });
    } else entries.delete(path);
  }
  const contents = new Map<string, Buffer>();
  return fileTree(entries, (path, entry) => {
    const content = contents.get(entry.id) ?? readFromDisk(path, entry, git);
    if (content.length <= KEPT_BYTES_MAX) contents.set(entry.id, content);
    return content;
  });
}

function readFromDisk(path: string, { id, type }: TreeEntry, git: Git): Buffer {
  const file = join(git.cwd, path);
  try {
    const stats = lstatSync(file, { throwIfNoEntry: false });
    if (stats?.isSymbolicLink() && type === 'link') return readlinkSync(file, 'buffer');
    // A sparse checkout leaves files out.
    if (!stats?.isFile()) return readBlobs([id], git).get(id) ?? Buffer.alloc(0);
    if (stats.size > FILE_MIB_MAX * 2 ** 20) throw tooLarge(path);
    return readFileSync(file);
  } catch (error) {
    throw inputError(`cannot read ${path}: ${systemErrorCode(error) ?? errorMessage(error)}`);
  }
}

type CommitEntries = ReadonlyMap<string, TreeEntry & { readonly size: number }>;

export async function commitEntries(commit: string, git: Git): Promise<CommitEntries> {
  const entries = new Map<string, TreeEntry & { size: number }>();
  for (const record of recordsOf(await runGit(['ls-tree', '-rlz', '--full-tree', commit], git))) {
    const [, mode = '', id = '', size = '', path = ''] =
      /^(\d+) \w+ (\w+) +(\S+)\t(.*)$/s.exec(record) ?? [];
    // git itself refuses to check out such a path.
    if (path.split('/').some((name) => ['', '.', '..'].includes(name))) continue;
    const isExecutable = mode === EXECUTABLE;
    entries.set(path, { id, type: TYPES[mode] ?? 'file', isExecutable, size: Number(size) });
  }
  return entries;
}

export const commitTree = async (commit: string, git: Git, nearby?: Promise<FileTree>) =>
  storedTree(await commitEntries(commit, git), git, await nearby);

/** Files that the tree `similar` has too are read from there, which is quicker. */
export function storedTree(entries: CommitEntries, git: Git, similar?: FileTree): FileTree {
  const isShared = (path: string, { id, type }: TreeEntry) =>
    type === 'file' && similar?.entries.get(path)?.id === id;
  const own = [...entries].filter(([path, one]) => one.size >= 0 && !isShared(path, one));
  const blobs = new Map<string, Buffer>();
  const load = (path: string, id: string) => {
    const isWanted = (other: string) =>
      similar ? /\.ya?ml$/.test(other) : other.startsWith(posix.dirname(path).replace(/^\.$/, ''));
    let bytes = 0;
    const others = own
      .filter(([other, one]) => isWanted(other) && !blobs.has(one.id))
      .filter(([, { size }]) => (bytes += size) <= BATCH_BYTES_MAX);
    for (const blob of readBlobs([id, ...others.map(([, one]) => one.id)], git)) blobs.set(...blob);
  };
  return fileTree(entries, (path, entry) => {
    if (similar && isShared(path, entry)) return similar.read(path);
    if ((entries.get(path)?.size ?? 0) > FILE_MIB_MAX * 2 ** 20) throw tooLarge(path);
    if (!blobs.has(entry.id)) load(path, entry.id);
    return blobs.get(entry.id) ?? Buffer.alloc(0);
  });
}

function readBlobs(ids: readonly string[], git: Git): Map<string, Buffer> {
  const { stdout } = spawnSync('git', ['cat-file', '--batch'], {
    cwd: git.cwd,
    env: gitEnvironment(git),
    input: `${ids.join('\n')}\n`,
    maxBuffer: 2 * (FILE_MIB_MAX * 2 ** 20 + BATCH_BYTES_MAX),
  });
  let start = 0;
  return new Map(
    ids.map((id) => {
      const content = stdout.indexOf('\n', start) + 1;
      const size = Number(/ blob (\d+)\n$/.exec(stdout.toString('latin1', start, content))?.[1]);
      if (!(content + size < stdout.length)) throw inputError(`git cannot read the object ${id}`);
      start = content + size + 1;
      return [id, stdout.subarray(content, content + size)];
    }),
  );
}

/** The files that were added, removed or edited, or that have another mode. */
export function changedPaths(previous: FileTree, current: FileTree): string[] {
  return [...new Set([...previous.entries.keys(), ...current.entries.keys()])].filter((path) => {
    const old = previous.entries.get(path);
    const next = current.entries.get(path);
    return old?.id !== next?.id || old?.isExecutable !== next?.isExecutable;
  });
}
