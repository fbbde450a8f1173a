// The files that a member had stored must still be there. Programs rotate, merge and replace their
// files, so a missing file counts as lost only if no other file has replaced it.
import { fileChanges, storedCountOf, type FileChange } from '../file-changes.ts';
import { eventsOf, type History } from '../history.ts';
import type { ComparedData, Finding } from '../report.ts';
import { leftBehindFinding } from './data-left-behind.ts';
import { truncateLines, type Rule } from './rule.ts';

/**
 * The minimum number of files for reporting that all were replaced. A program with fewer files may
 * legitimately replace them all, by renaming new files over them.
 */
const REPLACED_FILES_MIN = 4;
/**
 * Matches journals and similar files, which programs empty once the content has been written
 * elsewhere.
 */
const JOURNAL = /wal|journal|aof|commit|queue|lock/i;

/** Returns one key for all files of a series, such as `wal/00000012` or `index/_a1.cfs`. */
const seriesOf = (key: string) =>
  key
    .replaceAll(/[^/.]*\d[^/.]*/g, '#')
    .replace(/\/_[^/]*$/, '/_')
    .replace(/\/#[^/]*$/, '/#');

export const filesLost: Rule = (history) => {
  const byGroup = new Map<string, Finding>();
  const compared: ComparedData[] = [];
  for (const change of fileChanges(history)) {
    const { before, after, stored } = change;
    const isListed =
      after.length > 0 &&
      [before, ...after].every(({ files, isTruncated }) => files && !isTruncated);
    // File changes do not matter if the database still has all its writes.
    if (!isListed || change.isVerified || leftBehindFinding(history, change)) continue;
    const bytes = stored.reduce((sum, { size }) => sum + size, before.unchanged?.bytes ?? 0);
    compared.push(
      { what: 'files', store: before.group, count: storedCountOf(change) },
      { what: 'bytes', store: before.group, count: bytes },
    );
    // Replaced files are no failure for a follower, which replaces them when it copies its leader,
    // or for a database that was read, whose losses are reported as lost writes.
    const mayReplace = change.wasRead || wasFollower(history, change.before.member);
    const finding =
      missingFiles(history, change) ?? (mayReplace ? undefined : replacedFiles(history, change));
    if (finding && !byGroup.has(change.before.group)) byGroup.set(change.before.group, finding);
  }
  return { findings: [...byGroup.values()], compared };
};

const wasFollower = (history: History, member: string) =>
  eventsOf(history, 'roles').some(({ roles }) => roles[member] === 'follower');

function missingFiles(history: History, change: FileChange): Finding | undefined {
  const { before, stored, present } = change;
  const byKey = new Map(present.map((file) => [file.key, file]));
  const earlier = new Set(stored.map(({ key }) => key));
  const isSuccessor = ({ key, modifiedMs }: (typeof present)[number]) =>
    !earlier.has(key) || modifiedMs > 0;
  const series = new Set(present.filter(isSuccessor).map(({ key }) => seriesOf(key)));
  const moved = new Set(
    present
      .filter(({ key }) => !earlier.has(key))
      .map(({ createdMs, size }) => `${createdMs}:${size}`),
  );
  const lines = stored.flatMap(({ key, path, createdMs, size }) => {
    const now = byKey.get(key);
    if (now) return now.size === 0 && size > 0 && !JOURNAL.test(key) ? [`${path} is empty`] : [];
    const wasRenamed = createdMs !== undefined && moved.has(`${createdMs}:${size}`);
    return wasRenamed || series.has(seriesOf(key)) ? [] : [`${path} is missing`];
  });
  // Up to half of the files may be missing after an upgrade, which may remove obsolete files, or
  // for a database, whose writes are verified directly.
  const hasWorkload = history.layout.databases.some(({ groups }) => groups.includes(before.group));
  const total = storedCountOf(change);
  const tolerated = history.isFromPrevious || hasWorkload ? total / 2 : 0;
  if (lines.length <= tolerated) return undefined;
  const amount = lines.length === total ? 'all' : `${lines.length} of the`;
  return {
    reason: 'files-lost',
    message: `${before.member} has lost ${amount} ${total} files that it had stored.`,
    evidence: truncateLines(lines, 'files'),
  };
}

function replacedFiles(
  { name }: History,
  { before, stored, present }: FileChange,
): Finding | undefined {
  // A restore creates every file again.
  if (name === 'restore' || stored.length < REPLACED_FILES_MIN) return undefined;
  const newestMs = stored.reduce(
    (newest, { createdMs = Infinity }) => Math.max(newest, createdMs),
    -Infinity,
  );
  const hasContent = stored.some(({ size }) => size > 0);
  const isOld = ({ createdMs = -Infinity, size }: (typeof present)[number]) =>
    (size > 0 || !hasContent) && createdMs <= newestMs;
  if (present.some(isOld)) return undefined;
  return {
    reason: 'files-lost',
    message: `${before.member} has deleted all ${stored.length} files that it had stored, and has created new ones.`,
    evidence: truncateLines(
      stored.map(({ path }) => `${path} is not the file that it was`),
      'files',
    ),
  };
}
