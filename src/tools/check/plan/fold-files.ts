// Keeps a history small: of the many files that a run has not touched, most are only counted.
import type { WrittenFile } from '../../../core/api/ordinal/written-files.ts';
import { storedFiles } from './data-files.ts';
import { filesAt, type History, type HistoryEvent, type MemberFiles } from './history.ts';

/**
 * The number of unchanged files that stay listed. The rules need some, for example to see that not
 * all files were replaced.
 */
const LISTED_UNCHANGED_MAX = 2000;
/**
 * The tolerance for comparing modification times, because a restore may keep them only to the
 * second.
 */
const SAME_TIME_MS = 1000;

export function summarizeUnchangedFiles(history: History): History {
  const first = filesAt(history, 'before');
  const last = filesAt(history, 'after');
  if (!first || !last) return history;
  const folded = new Map<MemberFiles, MemberFiles>();
  for (const before of first.members) {
    const after = last.members.find(
      (member) => placesOf(history, member) === placesOf(history, before),
    );
    if (!after || folded.has(after)) continue;
    const files = unchangedFiles(history, before, after).slice(LISTED_UNCHANGED_MAX);
    if (files.length === 0) continue;
    const paths = new Set(files.map(({ path }) => path));
    const rest = (member: MemberFiles) =>
      member.files?.filter(({ path, storage }) => storage !== 'claim' || !paths.has(path));
    const bytes = files.reduce((sum, { size }) => sum + size, 0);
    folded.set(before, { ...before, files: rest(before), unchanged: { count: paths.size, bytes } });
    folded.set(after, { ...after, files: rest(after) });
  }
  const fold = (event: HistoryEvent): HistoryEvent =>
    event.kind === 'files'
      ? { ...event, members: event.members.map((files) => folded.get(files) ?? files) }
      : event;
  return { ...history, events: history.events.map(fold) };
}

/**
 * A key for a member and its mounts. It ignores the volume names in `restore`, which creates new
 * volumes by design.
 */
const placesOf = ({ name }: History, { member, mounts }: MemberFiles) =>
  JSON.stringify([
    member,
    mounts.map((mount) => (name === 'restore' ? { ...mount, volume: '' } : mount)),
  ]);

function unchangedFiles({ limits }: History, before: MemberFiles, after: MemberFiles) {
  const onClaims = (after.files ?? []).filter(({ storage }) => storage === 'claim');
  const present = new Map(onClaims.map((file) => [file.path, file]));
  const databases = new Set(before.sqlite.map(({ path }) => path));
  const isUnchanged = ({ path, size, modifiedMs }: WrittenFile) => {
    const now = present.get(path);
    return now?.size === size && Math.abs(now.modifiedMs - modifiedMs) < SAME_TIME_MS;
  };
  return storedFiles(before, limits.notData).filter(
    (file) => isUnchanged(file) && !databases.has(file.path),
  );
}
