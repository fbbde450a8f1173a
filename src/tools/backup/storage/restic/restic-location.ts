// Backups in restic repositories. A backup exists once its description has been stored.
import type { Environment } from '../../../../core/client/connection/proxy.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { readDescription } from '../../format/backup-description.ts';
import { SUMS_FILE, ignoreDamaged } from '../../format/backup-format.ts';
import type { BackupDraft, BackupLocation } from '../../format/backup-location.ts';
import type { FileContent } from '../../format/content.ts';
import { namespaceOfSnapshot } from '../../format/restic-snapshot.ts';
import { DescriptionSnapshots } from './descriptions.ts';
import { checkAndPruneRepositories } from './maintain.ts';
import { Repositories } from './repositories.ts';
import { resticReader } from './restic-reader.ts';
import { forgetLater, forgetPending, type ResticStore } from './restic-store.ts';
import { ResticWriter } from './restic-writer.ts';

/** Throws OrdinalError `ORD_RESTIC`. The repository is created with the first backup. */
export async function resticLocation(
  base: string,
  environment: Environment,
  work: OperationContext,
): Promise<BackupLocation> {
  const repositories = new Repositories(base, environment, work);
  const descriptions = new DescriptionSnapshots(repositories, {
    exists: await repositories.open(),
  });
  const snapshotsOf = async (backup: string) =>
    (await readDescription(place, backup).catch(ignoreDamaged))?.info.snapshots ?? [];
  const place: BackupLocation = {
    async list() {
      const finished = (await descriptions.list()).filter(
        ({ contents }) => contents === 'damaged' || SUMS_FILE in contents,
      );
      return [...new Set(finished.map(({ backup }) => backup))].toSorted();
    },
    read: (backup, file) => descriptions.read(backup, file),
    async sizes(backup) {
      const own = (await descriptions.list()).filter(
        (description) => description.backup === backup,
      );
      const files = own.flatMap(({ contents }) =>
        contents === 'damaged' ? [] : Object.entries(contents),
      );
      return new Map([
        ...files.map(([file, { bytes }]) => [file, bytes] as const),
        ...(await snapshotsOf(backup)).map(({ id, bytes }) => [id, bytes] as const),
      ]);
    },
    async create(backup) {
      await repositories.create();
      return draftOf(descriptions, backup);
    },
    amend: (backup, file, content = Buffer.alloc(0)) =>
      descriptions.add(backup, new Map([[file, content]])),
    async remove(backup) {
      const namespaces = new Set((await snapshotsOf(backup)).map(namespaceOfSnapshot));
      await descriptions.remove(backup);
      for (const namespace of namespaces)
        forgetLater(store, { namespace, own: new Map([[backup, []]]) });
    },
    engine: {
      writer: (backup, tally, cluster) => new ResticWriter(store, { backup, tally, cluster }),
      reader: (backup) => resticReader(store, backup),
      markDamaged: (namespace) =>
        descriptions.list().then(() => descriptions.damage.add(namespace)),
      forgetUnneeded: () => forgetPending(store),
      maintain: (namespace) => checkAndPruneRepositories(store, namespace),
    },
  };
  const store: ResticStore = { place, repositories, descriptions, pending: new Map() };
  return place;
}

/** The files stay in memory, so that no Secret is ever on this machine's disk. */
function draftOf(descriptions: DescriptionSnapshots, backup: string): BackupDraft {
  const files = new Map<string, FileContent>();
  return {
    write: async (file, content) => void files.set(file, content),
    reuse: async () => false,
    discard: async (file) => void files.delete(file),
    finish: (sums) => descriptions.add(backup, files.set(SUMS_FILE, sums)),
    // The snapshots already stored are kept, so that the next attempt need not upload their data
    // again.
    abandon: async () => {},
  };
}
