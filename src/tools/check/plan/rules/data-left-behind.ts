// After the faults, the application must still use the place in which it had stored its files.
import { fileChanges, type FileChange, type StoredFile } from '../file-changes.ts';
import { filesAt, type ClaimMount, type History } from '../history.ts';
import type { Finding } from '../report.ts';
import { truncateLines, type Rule } from './rule.ts';

const placeOf = ({ path, subPath }: ClaimMount) =>
  `${path}${subPath === '' ? '' : ` with the subPath ${subPath}`}`;

const isWithin = (inner: string, outer: string) =>
  outer === '' || `${inner}/`.startsWith(`${outer}/`);

export const dataLeftBehind: Rule = (history) => {
  const byGroup = new Map<string, Finding>();
  // A database that still has all its writes has migrated its data, wherever its files are now, so
  // it is skipped.
  const changes = fileChanges(history).filter(({ isVerified }) => !isVerified);
  for (const change of changes) {
    const finding = leftBehindFinding(history, change);
    if (finding && !byGroup.has(change.before.group)) byGroup.set(change.before.group, finding);
  }
  return {
    findings: [...byGroup.values()],
    compared: changes.map(({ before }) => ({
      what: 'mounts',
      store: before.group,
      count: before.mounts.length,
    })),
  };
};

export function leftBehindFinding(history: History, change: FileChange): Finding | undefined {
  const { before, stored } = change;
  // Where files cannot be listed, any volume may have data.
  const used = before.mounts.filter(
    (mount) => !before.files || stored.some((file) => file.mount === mount),
  );
  const findings = used.map((mount) => abandonedMount(history, change, mount));
  return findings.find(Boolean) ?? (history.isFromPrevious ? startedAnew(change) : undefined);
}

function abandonedMount(
  history: History,
  change: FileChange,
  mount: ClaimMount,
): Finding | undefined {
  const { members = [], claims = [] } = filesAt(history, 'after') ?? {};
  const { claim, volume, subPath } = mount;
  const { member, group } = change.before;
  const mounts = members.flatMap((memberFiles) => memberFiles.mounts);
  // A restore creates new volumes by design, so mounts are then compared by PVC name.
  const isSame = (claimMount: ClaimMount) =>
    history.name === 'restore' ? claimMount.claim === claim : claimMount.volume === volume;
  const same = mounts.filter(isSame);
  const own = change.stored.filter((file) => file.mount === mount);
  const files = truncateLines(
    own.map(({ path }) => `it had ${path}`),
    'files',
  );
  if (same.length === 0) {
    const isDeleted =
      !claims.includes(claim) || mounts.some((claimMount) => claimMount.claim === claim);
    const wasScaledIn =
      history.isFromPrevious &&
      !isDeleted &&
      change.after.length === 0 &&
      members.some((memberFiles) => memberFiles.group === group);
    if (wasScaledIn) return undefined;
    const now = mounts
      .filter(({ path }) => path === mount.path)
      .map((claimMount) => claimMount.claim);
    const instead =
      now.length > 0 ? [`${mount.path} is now on PVC ${[...new Set(now)].join(', ')}`] : [];
    return {
      reason: isDeleted ? 'files-lost' : 'data-left-behind',
      message: isDeleted
        ? `PVC ${claim} was deleted with the data of ${member}.`
        : `No pod mounts PVC ${claim} any more, which has the data of ${member}.`,
      evidence: [...instead, ...files],
    };
  }
  const births = new Set(change.present.map(({ createdMs }) => createdMs));
  const hasMoved = own.some(({ createdMs }) => createdMs !== undefined && births.has(createdMs));
  const [other] = same;
  if (!other || hasMoved || same.some((claimMount) => isWithin(subPath, claimMount.subPath)))
    return undefined;
  if (history.name === 'restore') return undefined;
  return {
    reason: 'data-left-behind',
    message: `The data of ${member} is still on PVC ${claim}, but in a folder that is no longer mounted.`,
    evidence: [
      `it was mounted at ${placeOf(mount)}, and is now mounted at ${placeOf(other)}`,
      ...files,
    ],
  };
}

const nameOf = ({ path }: { path: string }) => path.slice(path.lastIndexOf('/') + 1);

/**
 * Reports an application that has started afresh: its old files are untouched, and the new version
 * has recreated most of them elsewhere.
 */
function startedAnew({ before, after, stored, present }: FileChange): Finding | undefined {
  const known = new Set(before.files?.map(({ path, storage }) => `${storage}:${path}`));
  const created = after
    .flatMap(({ files = [] }) => files)
    .filter(
      ({ path, storage, createdMs = 0 }) => createdMs > 0 && !known.has(`${storage}:${path}`),
    );
  const byName = new Map(created.map((file) => [nameOf(file), file]));
  const byKey = new Map(present.map((file) => [file.key, file]));
  const twinOf = (file: StoredFile) => {
    const old = byKey.get(file.key);
    const twin = byName.get(nameOf(file));
    const isTwin = old && twin && twin.path !== old.path && old.modifiedMs < (twin.createdMs ?? 0);
    return isTwin ? twin : undefined;
  };
  const twins = stored.flatMap((file) => {
    const twin = twinOf(file);
    return twin ? [`${byKey.get(file.key)?.path} is untouched, and ${twin.path} is new`] : [];
  });
  if (twins.length === 0 || twins.length * 2 < stored.length) return undefined;
  return {
    reason: 'data-left-behind',
    message: `The data of ${before.member} is still on PVC ${stored[0]?.mount.claim}, but the new version has started without it in another folder.`,
    evidence: truncateLines(twins, 'files'),
  };
}
