// The snapshots of the main repository. Each is a tar archive with files of one backup. Each
// snapshot also repeats the small files of earlier snapshots, which saves restic calls: opening a
// repository takes half a second.
import { ARCHIVE_END, dataPadding, encodeEntry } from '../../../../core/archive/tar-encode.ts';
import { TarReader } from '../../../../core/archive/tar-reader.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { timeoutOf } from '../../../../core/volume-copy/operation-context.ts';
import {
  AMENDED_FILES,
  damagedBackupError,
  INFO_FILE,
  SUMS_FILE,
  ignoreDamaged,
} from '../../format/backup-format.ts';
import { piecesOf, type FileContent } from '../../format/content.ts';
import { verifySnapshotReadable, DamageMarks } from './damage-marks.ts';
import { backupOf, tagsOf } from './leftovers.ts';
import {
  withLockRetries,
  parseSnapshots,
  stdoutOrThrow,
  resticSummaryOf,
  type ListedResticSnapshot,
} from './outcome.ts';
import { isDamaged, type Repositories } from './repositories.ts';

const ARCHIVE = 'backup.tar';
/**
 * The name of the archive's last entry. An archive that lacks this entry was written by a command
 * that was killed.
 */
const INDEX = 'index.json';
const SMALL_FILES = [SUMS_FILE, INFO_FILE, ...AMENDED_FILES];

type Files = ReadonlyMap<string, Buffer>;
type Entries = ReadonlyMap<string, FileContent>;

/** The size of each file in a snapshot, and the text of a small one. */
type Contents = Readonly<Record<string, { readonly bytes: number; readonly text?: string }>>;

interface Index {
  /** The namespaces whose repositories may have data. */
  readonly namespaces: readonly string[];
  /** By the ID of a snapshot. */
  readonly earlier: Readonly<Record<string, Contents>>;
}

export interface StoredDescription {
  readonly id: string;
  readonly backup: string;
  readonly contents: Contents | 'damaged';
}

export class DescriptionSnapshots {
  readonly namespaces = new Set<string>();
  /**
   * False if restic has skipped an unreadable snapshot. That snapshot may describe any backup, so
   * the list of backups may be incomplete.
   */
  isWhole = true;
  /** Valid after `list`. */
  readonly damage: DamageMarks;
  readonly #repositories: Repositories;
  readonly #known = new Map<string, StoredDescription['contents']>();
  #listing: Promise<StoredDescription[]> | undefined;
  #last: { readonly id: string; readonly files: Promise<Files> } | undefined;

  constructor(repositories: Repositories, { exists }: { readonly exists: boolean }) {
    this.#repositories = repositories;
    this.damage = new DamageMarks(repositories);
    if (!exists) this.#listing = Promise.resolve([]);
  }

  /** The oldest first. */
  list(): Promise<StoredDescription[]> {
    return (this.#listing ??= this.#load());
  }

  /** The last version of the file. Throws OrdinalError `ORD_BACKUP_DAMAGED`. */
  async read(backup: string, file: string): Promise<Buffer | undefined> {
    for (const { id, contents, ...one } of (await this.list()).toReversed()) {
      if (one.backup !== backup) continue;
      if (contents === 'damaged') throw damagedBackupError(backup, `the restic snapshot ${id}`);
      const { text, bytes } = contents[file] ?? {};
      if (text !== undefined) return Buffer.from(text);
      if (bytes !== undefined) return (await this.#filesOf(id, backup)).get(`${backup}/${file}`);
    }
    return undefined;
  }

  async add(backup: string, files: Entries): Promise<void> {
    const earlier = (await this.list()).flatMap(({ id, contents }) =>
      contents === 'damaged' ? [] : [[id, contents] as const],
    );
    const index: Index = { namespaces: [...this.namespaces], earlier: Object.fromEntries(earlier) };
    const entries = new Map([...files].map(([file, content]) => [`${backup}/${file}`, content]));
    entries.set(INDEX, Buffer.from(JSON.stringify(index)));
    const { tag, main, base, work } = this.#repositories;
    const restic = withLockRetries((words) => main(words, { stdin: pack(entries) }), {
      ...work,
      waitMs: timeoutOf(work),
    });
    const words = ['backup', '--stdin', `--stdin-filename=${ARCHIVE}`, ...tagsOf(tag, backup)];
    const summary = resticSummaryOf(
      stdoutOrThrow(await restic(words), `store the backup ${backup}`),
    );
    const id = String(summary?.['snapshot_id']);
    if (this.damage.has()) {
      await verifySnapshotReadable(main, base, id).catch(async (error: unknown) => {
        await restic(['forget', id]);
        throw error;
      });
    }
    this.#known.set(id, contentsOf(entries, backup));
    this.#listing = undefined;
  }

  /** Stores an index without these namespaces, as one more snapshot of `backup`. */
  async dropNamespaces(namespaces: readonly string[], backup: string): Promise<void> {
    for (const namespace of namespaces) this.namespaces.delete(namespace);
    await this.add(backup, new Map());
  }

  async remove(backup: string): Promise<void> {
    const ids = (await this.list())
      .filter((description) => description.backup === backup)
      .map(({ id }) => id);
    if (ids.length === 0) return;
    const { main, work } = this.#repositories;
    const restic = withLockRetries(main, { ...work, waitMs: timeoutOf(work) });
    stdoutOrThrow(await restic(['forget', ...ids]), `forget the backup ${backup}`);
    this.#listing = undefined;
    // restic exits with 0 even if the storage has refused to delete the snapshots.
    if ((await this.list()).some(({ id }) => ids.includes(id)))
      throw new OrdinalError('ORD_RESTIC', 'the storage has refused to delete its snapshots');
  }

  async #load(): Promise<StoredDescription[]> {
    const { main, tag } = this.#repositories;
    const stored: StoredDescription[] = [];
    const listing = await main(['snapshots', '--no-lock']);
    const all = parseSnapshots(listing);
    this.damage.snapshots = all;
    // If restic cannot load a snapshot, it prints a warning but still exits with 0.
    if (listing.stderr.length > 0) await this.#noteSkipped(all);
    for (const snapshot of all.filter(({ tags }) => tags?.includes(tag)).toReversed()) {
      const { id } = snapshot;
      const backup = backupOf(snapshot);
      if (backup === undefined) continue;
      if (!this.#known.has(id)) this.#known.set(id, await this.#learn(id, backup));
      stored.unshift({ id, backup, contents: this.#known.get(id)! });
    }
    return stored;
  }

  async #noteSkipped(loaded: readonly ListedResticSnapshot[]): Promise<void> {
    const { main, base, work } = this.#repositories;
    const listing = stdoutOrThrow(
      await main(['list', 'snapshots', '--no-lock']),
      'list its snapshots',
    );
    const ids = listing.toString().match(/[0-9a-f]{64}/g) ?? [];
    const skipped = ids.find((id) => !loaded.some((snapshot) => snapshot.id === id));
    this.isWhole = skipped === undefined;
    if (skipped)
      work.warn(
        `restic cannot read its snapshot ${skipped} in ${base}, so a backup may be missing here`,
      );
  }

  async #learn(id: string, backup: string): Promise<StoredDescription['contents']> {
    const files = await this.#filesOf(id, backup).catch(ignoreDamaged);
    if (!files) return 'damaged';
    const index = files.get(INDEX);
    if (!index) return {};
    const { namespaces, earlier } = JSON.parse(index.toString()) as Index;
    for (const namespace of namespaces) this.namespaces.add(namespace);
    for (const [other, contents] of Object.entries(earlier)) this.#known.set(other, contents);
    return contentsOf(files, backup);
  }

  #filesOf(id: string, backup: string): Promise<Files> {
    const download = async () => {
      const { main } = this.#repositories;
      const outcome = await main(['dump', '--no-lock', id, `/${ARCHIVE}`]);
      if (outcome.exitCode !== 0 && (await isDamaged(main, id)))
        throw damagedBackupError(backup, `the restic snapshot ${id}`);
      return unpack(stdoutOrThrow(outcome, `read the backup ${backup}`));
    };
    if (this.#last?.id !== id) this.#last = { id, files: download() };
    return this.#last.files;
  }
}

function contentsOf(entries: Entries, backup: string): Contents {
  const own = [...entries].filter(([name]) => name.startsWith(`${backup}/`));
  return Object.fromEntries(
    own.map(([name, content]) => {
      const file = name.slice(backup.length + 1);
      const text = SMALL_FILES.includes(file) &&
        Buffer.isBuffer(content) && { text: content.toString() };
      return [file, { bytes: content.length, ...text }];
    }),
  );
}

async function* pack(entries: Entries): AsyncIterable<Buffer> {
  const attributes = { mode: 0o600, uid: 0, gid: 0, mtime: '0' };
  for (const [name, content] of entries) {
    yield encodeEntry({ name, type: 'file', attributes, size: content.length });
    yield* piecesOf(content);
    yield dataPadding(content.length);
  }
  yield ARCHIVE_END;
}

/** Leaves out an entry that was cut off. */
function unpack(archive: Buffer): Files {
  const files = new Map<string, Buffer>();
  let name: string = '';
  let pieces: Buffer[] = [];
  new TarReader({
    entry(entry) {
      name = entry.name;
      pieces = [];
      if (entry.size === 0) files.set(name, Buffer.alloc(0));
    },
    data: (piece) => void pieces.push(piece),
    dataEnd: () => void files.set(name, Buffer.concat(pieces)),
  }).write(archive);
  return files;
}
