// Data must be on a PVC. Only the `restart` scenario applies this rule, so that one mistake does
// not fail every scenario.
import { formatBytes } from '../../../../core/api/meta/byte-size.ts';
import type { WrittenFile } from '../../../../core/api/ordinal/written-files.ts';
import { dataOutsideClaims } from '../data-files.ts';
import { filesAt, type History, type MemberFiles } from '../history.ts';
import type { Finding } from '../report.ts';
import { truncateLines, NOT_APPLIED, type Rule } from './rule.ts';

const STORAGE_NAMES = {
  container: "the container's own file system",
  emptyDir: 'an emptyDir',
  imageVolume: 'a VOLUME of the image',
  claim: 'a PVC',
};

/** The largest first. */
export function outsideFiles({ layout, limits }: History, member: MemberFiles): WrittenFile[] {
  const group = layout.groups.find(({ object }) => object === member.group);
  return dataOutsideClaims({
    ...member,
    files: member.files ?? [],
    claimPaths: member.mounts.map(({ path }) => path),
    transientDirectories: group?.transientDirectories,
    isStateless: !group?.isStore && member.group.startsWith('deployment/'),
    notData: limits.notData ?? [],
  }).sort((left, right) => right.size - left.size);
}

export const dataOutsidePvc: Rule = (history) => {
  if (history.name !== 'restart') return NOT_APPLIED;
  const byGroup = new Map<string, Finding>();
  const { members = [] } = filesAt(history, 'before') ?? {};
  for (const listing of members) {
    const outside = outsideFiles(history, listing);
    if (outside.length === 0 || byGroup.has(listing.group)) continue;
    const listed = listing.files?.filter(({ storage }) => storage === 'claim').length ?? 0;
    const stored = listed + (listing.unchanged?.count ?? 0);
    const paths = [...new Set(listing.mounts.map(({ path }) => path))].join(', ');
    const lines = outside.map(
      ({ path, size, storage }) => `${path} (${formatBytes(size)}) is on ${STORAGE_NAMES[storage]}`,
    );
    byGroup.set(listing.group, {
      reason: 'data-outside-pvc',
      object: listing.group,
      message: `Pod ${listing.member} of ${listing.group} keeps data outside its PVCs, where it is deleted with the pod.`,
      evidence: [
        ...truncateLines(lines, 'files'),
        paths === ''
          ? 'the pod mounts no PVC'
          : `its PVCs are mounted at ${paths}, and have ${stored} files`,
      ],
    });
  }
  return {
    findings: [...byGroup.values()],
    compared: members.map(({ group, files = [] }) => ({
      what: 'files-outside-pvcs',
      store: group,
      count: files.filter(({ storage }) => storage !== 'claim').length,
    })),
  };
};
