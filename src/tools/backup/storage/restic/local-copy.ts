// Copies a snapshot of many small files into a temporary repository on this machine. `restic dump`
// sends one request for each file, whereas `restic copy` downloads whole packs.
import { randomBytes } from 'node:crypto';
import { mkdtemp, rm, statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { formatBytes } from '../../../../core/api/meta/byte-size.ts';
import { errorMessage } from '../../../../core/base/errors.ts';
import { namespaceOfSnapshot, type ResticSnapshot } from '../../format/restic-snapshot.ts';
import { removeOnExit } from '../cleanup/unfinished-files.ts';
import { runRestic } from './local-restic.ts';
import { volumeRepository } from './location.ts';
import { stdoutOrThrow } from './outcome.ts';
import type { LocalRestic, Repositories } from './repositories.ts';

/** Creating and opening the temporary repository costs as much as the requests for these files. */
const FILES_MIN = 3000;
/**
 * The size of the whole snapshot for each wanted file. Above it, copying the data costs about as
 * much as the requests that it saves.
 */
const BYTES_PER_FILE_MAX = 64 * 1024;
/** The extracted files may need the same disk, and other programs need space too. */
const FREE_SPACE_SHARE_MAX = 1 / 4;
/** These variables select or open the user's repositories. */
const OF_OTHER_REPOSITORIES = /^RESTIC_(FROM_|PASSWORD|REPOSITORY|KEY_HINT)/;

/** Where a snapshot can be read. */
export interface ReadableSnapshot {
  readonly restic: LocalRestic;
  readonly id: string;
}

interface CopySource {
  readonly repositories: Pick<Repositories, 'base' | 'environment' | 'work' | 'keyOf'>;
  readonly snapshot: ResticSnapshot;
}

/** The disk usage has a block for each tiny file, and so covers its metadata too. */
const sizeOf = ({ bytes, diskBytes }: ResticSnapshot) => Math.max(bytes, diskBytes);

/** `files` is the number of wanted files that are not empty. */
export const isWorthCopying = (snapshot: ResticSnapshot, files: number) =>
  files >= FILES_MIN && sizeOf(snapshot) <= files * BYTES_PER_FILE_MAX;

/**
 * Calls `use` with the copy, and removes it afterwards. If the copy fails, `use` gets undefined and
 * reads the original, which also finds out whether that is damaged.
 */
export async function withLocalCopy(
  source: CopySource,
  use: (copy: ReadableSnapshot | undefined) => Promise<void>,
): Promise<void> {
  const { environment, work } = source.repositories;
  const parent = environment['TMPDIR'] || tmpdir();
  let copy: ReadableSnapshot;
  let remove = async () => {};
  try {
    await checkSpace(parent, sizeOf(source.snapshot));
    const folder = await mkdtemp(join(parent, 'ordinal-extract-'));
    const endWatch = removeOnExit(folder);
    remove = () => rm(folder, { recursive: true, force: true }).finally(endWatch);
    copy = await copyInto(folder, source);
  } catch (error) {
    await remove();
    work.signal.throwIfAborted();
    work.warn(
      `the files of PVC ${source.snapshot.claim} are downloaded one by one, which is slow, because a temporary copy in ${parent} has failed: ${errorMessage(error)}`,
    );
    return await use(undefined);
  }
  await use(copy).finally(remove);
}

async function checkSpace(folder: string, bytes: number): Promise<void> {
  const { bavail, bsize } = await statfs(folder);
  const needed = bytes / FREE_SPACE_SHARE_MAX;
  if (bavail * bsize < needed)
    throw new Error(`less than ${formatBytes(needed)} is free; set TMPDIR to a larger folder`);
}

async function copyInto(folder: string, source: CopySource): Promise<ReadableSnapshot> {
  const { repositories, snapshot } = source;
  const { base, environment, work } = repositories;
  const kept = Object.entries(environment).filter(([name]) => !OF_OTHER_REPOSITORIES.test(name));
  const own = {
    ...Object.fromEntries(kept),
    RESTIC_REPOSITORY: join(folder, 'repository'),
    // It is stored nowhere, so nobody can read what a crash of the machine leaves behind.
    RESTIC_PASSWORD: randomBytes(32).toString('hex'),
    RESTIC_CACHE_DIR: join(folder, 'cache'),
  };
  const resticWith =
    (variables: Readonly<Record<string, string>>): LocalRestic =>
    (words, streams) =>
      runRestic(words, { ...streams, environment: { ...own, ...variables }, signal: work.signal });
  const namespace = namespaceOfSnapshot(snapshot);
  const fromSource = resticWith({
    RESTIC_FROM_REPOSITORY: volumeRepository(base, namespace),
    RESTIC_FROM_PASSWORD: repositories.keyOf(namespace),
  });
  // A dump passes each file between threads, which wastes a fifth of its CPU time on small files.
  const restic = resticWith({ GOMAXPROCS: '1' });
  stdoutOrThrow(await restic(['init']), 'create a repository');
  const words = ['copy', '--no-lock', '--quiet', '--compression=off', snapshot.id];
  stdoutOrThrow(await fromSource(words), 'copy the snapshot');
  // The copy has another ID, and is the only snapshot. A cache would only slow down local reads.
  return { restic: (all, streams) => restic(['--no-cache', ...all], streams), id: 'latest' };
}
