// Records which repositories a check or a verification has found damaged. restic does not upload
// data again if its index lists that data, so each new backup in a damaged repository is read back
// to verify it. A mark is a small snapshot in the main repository, where no tenant can remove it
// and earlier versions ignore it.
import { OrdinalError } from '../../../../core/base/errors.ts';
import { timeoutOf } from '../../../../core/volume-copy/operation-context.ts';
import {
  lastErrorsOf,
  withLockRetries,
  stdoutOrThrow,
  type ListedResticSnapshot,
} from './outcome.ts';
import { dumpSnapshotArguments, type LocalRestic, type Repositories } from './repositories.ts';

/** `namespace` is undefined for the main repository. */
const tagOf = (namespace: string | undefined) => `damaged=${namespace ?? '.'}`;

export const repairAdvice = (repository: string) =>
  `run \`restic -r ${repository} check --read-data\`, and the \`repair index\` or \`repair packs\` command that it suggests; then take a backup, and run \`ordinal backup prune\``;

export class DamageMarks {
  /** The snapshots of the main repository, as they were last listed. */
  snapshots: readonly ListedResticSnapshot[] = [];
  readonly #repositories: Repositories;

  constructor(repositories: Repositories) {
    this.#repositories = repositories;
  }

  has(namespace?: string): boolean {
    return this.#idsOf(namespace).length > 0;
  }

  async add(namespace: string | undefined): Promise<void> {
    if (this.has(namespace)) return;
    const tags = [this.#repositories.tag, tagOf(namespace)].map((tag) => `--tag=${tag}`);
    stdoutOrThrow(
      await this.#run(['backup', '--stdin', '--stdin-filename=damaged', '--host=ordinal', ...tags]),
      'record that it is damaged',
    );
  }

  async remove(namespace: string | undefined): Promise<void> {
    if (!this.has(namespace)) return;
    stdoutOrThrow(
      await this.#run(['forget', ...this.#idsOf(namespace)]),
      'record that it is repaired',
    );
  }

  #idsOf(namespace: string | undefined): string[] {
    return this.snapshots
      .filter(({ tags }) => tags?.includes(tagOf(namespace)))
      .map(({ id }) => id);
  }

  #run(words: readonly string[]) {
    const { main, work } = this.#repositories;
    // restic refuses to store an empty input.
    const restic = (all: readonly string[]) => main(all, { stdin: '\n' });
    return withLockRetries(restic, { ...work, waitMs: timeoutOf(work) })(words);
  }
}

/** Reads a new snapshot from the storage, not from the cache. Throws OrdinalError `ORD_RESTIC`. */
export async function verifySnapshotReadable(
  restic: LocalRestic,
  repository: string,
  snapshot: string,
) {
  const outcome = await restic(['--no-cache', ...dumpSnapshotArguments(snapshot)], {
    onStdout: () => {},
  });
  if (outcome.exitCode === 0) return;
  const message = `${repository} is damaged, and the new snapshot in it cannot be read: ${lastErrorsOf(outcome)}`;
  throw new OrdinalError('ORD_RESTIC', message, { action: repairAdvice(repository) });
}
