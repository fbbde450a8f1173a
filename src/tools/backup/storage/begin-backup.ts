// Gives a new backup a name that no other command is writing.
import { type Warn } from '../../../core/base/pure/warning.ts';
import { systemRandom } from '../../../core/base/random.ts';
import { nextBackupName } from '../format/backup-format.ts';
import { NameTakenError, type BackupLocation } from '../format/backup-location.ts';

/** Small, because each backup that follows at once moves the names further into the future. */
const OFFSET_MS_MAX = 2000;
const NAMES_MAX = 5;

interface Wanted {
  readonly created: string;
  readonly set: string | undefined;
  /** The backups in the location. */
  readonly names: readonly string[];
}

export async function beginBackup(place: BackupLocation, wanted: Wanted, warn: Warn) {
  const { created, set, names } = wanted;
  const taken: string[] = [];
  for (;;) {
    const offsetMs = systemRandom.integer(OFFSET_MS_MAX);
    const name = nextBackupName(created, set, [...names, ...taken], offsetMs);
    try {
      return { name, draft: await place.create(name, warn) };
    } catch (error) {
      if (!(error instanceof NameTakenError) || taken.push(name) === NAMES_MAX) throw error;
    }
  }
}
