// Pairs the files of each member before the faults with those that it has afterwards.
import type { WrittenFile } from '../../../core/api/ordinal/written-files.ts';
import { mountFinder, storedFiles } from './data-files.ts';
import {
  faultStepsOf,
  filesAt,
  type ClaimMount,
  type History,
  type MemberFiles,
} from './history.ts';
import { dataDestroyedBy } from './schedules/fault-traits.ts';
import { writeOutcomes } from './write-outcome.ts';

export interface StoredFile extends WrittenFile {
  readonly mount: ClaimMount;
  /** The file's PVC and its path on the volume, which stay when the mount path changes. */
  readonly key: string;
}

export interface FileChange {
  readonly before: MemberFiles;
  /**
   * The members that now mount one of the original member's PVCs, or else the member with the same
   * name.
   */
  readonly after: readonly MemberFiles[];
  readonly stored: readonly StoredFile[];
  /** All files that those members have on PVCs. */
  readonly present: readonly StoredFile[];
  /** A workload has found all its writes in this member's database. */
  readonly isVerified: boolean;
  /** The file's database was read at the end, whatever the result was. */
  readonly wasRead: boolean;
}

function placed(files: readonly WrittenFile[], { mounts }: MemberFiles): StoredFile[] {
  const mountOf = mountFinder(mounts);
  return files.flatMap((file) => {
    const mount = mountOf(file.path);
    if (!mount || file.storage !== 'claim') return [];
    const parts = [mount.claim, mount.subPath, file.path.slice(mount.path.length + 1)];
    return { ...file, mount, key: parts.filter(Boolean).join('/') };
  });
}

/** Cached, because several rules need it and a member may have a million files. */
const known = new WeakMap<History, readonly FileChange[]>();

export function fileChanges(history: History): readonly FileChange[] {
  const changes = known.get(history) ?? pairFiles(history);
  known.set(history, changes);
  return changes;
}

/**
 * The number of stored files, including the unchanged ones, which the history counts but does not
 * list.
 */
export const storedCountOf = ({ before, stored }: FileChange): number =>
  stored.length + (before.unchanged?.count ?? 0);

function pairFiles(history: History): FileChange[] {
  const first = filesAt(history, 'before');
  const last = filesAt(history, 'after');
  if (!first || !last || !history.comparesFiles) return [];
  const damaged = faultStepsOf(history).flatMap(({ fault, members = [] }) =>
    dataDestroyedBy(fault) === 'nothing' ? [] : members,
  );
  const outcomes = writeOutcomes(history);
  return first.members
    .filter(({ member, mounts }) => mounts.length > 0 && !damaged.includes(member))
    .map((before) => {
      const claims = before.mounts.map(({ claim }) => claim);
      const successors = last.members.filter(({ mounts }) =>
        mounts.some(({ claim }) => claims.includes(claim)),
      );
      const after =
        successors.length > 0
          ? successors
          : last.members.filter(({ member }) => member === before.member);
      const { name } =
        history.layout.databases.find(({ groups }) => groups.includes(before.group)) ?? {};
      const { final } = outcomes.find(({ database }) => database === name) ?? {};
      return {
        before,
        after,
        stored: placed(storedFiles(before, history.limits.notData), before),
        present: after.flatMap((member) => placed(member.files ?? [], member)),
        wasRead: final !== undefined && final.readable.length > 0,
        isVerified: final !== undefined && final.readable.length > 0 && final.lost.length === 0,
      };
    });
}

/**
 * Orders a member's data files as candidates for damage. The file that has grown most is first.
 * Then come the other changed files and finally the unchanged ones, each group with the largest
 * first.
 */
export function filesToDamage(earlier: MemberFiles | undefined, now: MemberFiles): StoredFile[] {
  const known = new Map(earlier?.files?.map((file) => [file.path, file]));
  const growth = ({ path, size }: WrittenFile) => size - (known.get(path)?.size ?? 0);
  const isWritten = ({ path, modifiedMs }: WrittenFile) =>
    Number(modifiedMs !== known.get(path)?.modifiedMs);
  const bySize = placed(storedFiles(now), now).sort(
    (left, right) => isWritten(right) - isWritten(left) || right.size - left.size,
  );
  const [growing] = bySize.filter(isWritten).sort((left, right) => growth(right) - growth(left));
  return growing ? [growing, ...bySize.filter((file) => file !== growing)] : bySize;
}
