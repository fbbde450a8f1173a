// Looks on a pod's PVCs for the files of its databases, which overrule what its manifests suggest.
import { containerStatusOf } from '../../core/api/core/pod/container-status.ts';
import type { PersistentVolumeClaim } from '../../core/api/generated/types.ts';
import { nameOf } from '../../core/api/meta/object.ts';
import { isBlock } from '../../core/api/storage/volume-disk.ts';
import { errorMessage } from '../../core/base/errors.ts';
import { shellWord } from '../../core/base/pure/shell-words.ts';
import { parseTime } from '../../core/base/pure/time.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { outputOf, withHelper, type Shell } from '../../core/volume-copy/helper-job.ts';
import type { OperationContext } from '../../core/volume-copy/operation-context.ts';
import { trySecondMount } from '../../core/volume-copy/second-mount.ts';
import { fileNamesOf, type DataOutside } from '../catalog/plan/data/data-outside.ts';
import { mountedClaimsOf } from '../catalog/plan/data/workload.ts';
import { findInVolumes } from './find-any-file.ts';
import { usesFilesOnPvc } from './look-in-container.ts';
import type { LookResult, PodWithDataOutside } from './plan/finding-states.ts';
import { readerBeside, type PodVolumes } from './reader-beside.ts';

export interface FileSearch extends PodVolumes, Pick<PodWithDataOutside, 'outside'> {}

/** Deep enough for `18/docker/global/pg_control` below a `subPath`. */
const DEPTH_MAX = 7;

/** False also if the PVCs cannot be examined. */
export async function hasOwnFilesOnPvc(
  cluster: OpenCluster,
  search: FileSearch,
  work: OperationContext,
): Promise<boolean> {
  const results = await lookForOwnFiles(cluster, { ...search, findings: [search.outside] }, work);
  return results.get(search.outside) === 'found';
}

/**
 * Finds out for each server whether it has written its files to a PVC since it started. Older files
 * may be from before the mount was changed, so they count only if its container has no others. One
 * helper pod serves all servers of the pod. It throws only if the operation is aborted.
 */
export async function lookForOwnFiles(
  cluster: OpenCluster,
  search: PodVolumes & { readonly findings: readonly DataOutside[] },
  work: OperationContext,
): Promise<Map<DataOutside, LookResult>> {
  const { pod, claims, findings } = search;
  const results = new Map<DataOutside, LookResult>();
  const targets: Target[] = [];
  for (const outside of findings) {
    const target = targetOf(outside, search);
    results.set(outside, typeof target === 'string' ? target : 'not-examined');
    if (typeof target !== 'string') targets.push(target);
  }
  const mounted = claims.filter((claim) => targets.some(({ own }) => own.includes(claim)));
  if (mounted.length === 0) return results;
  const request = readerBeside(cluster, { ...search, claims: mounted });
  const look = async (shell: Shell) => {
    for (const target of targets) {
      const { result, hasOlder } = await lookForNewFiles(shell, target, mounted);
      const isIdle = hasOlder && (await usesFilesOnPvc(cluster, { ...target, pod }, work));
      // A log begins with the first write, so its absence shows nothing.
      const isPart = target.outside.directory.content !== 'files' && result === 'absent';
      results.set(target.outside, isIdle ? 'found' : isPart ? 'not-examined' : result);
    }
  };
  // The loss of this helper pod is no reason to restart the whole operation.
  const apart = { ...work, onHelperLost: undefined };
  await trySecondMount(mounted, () => withHelper(cluster, { request, work: apart }, look)).catch(
    (error: unknown) => {
      work.signal.throwIfAborted();
      work.warn(`the PVCs of ${nameOf(pod)} could not be examined: ${errorMessage(error)}`);
    },
  );
  return results;
}

interface Target {
  readonly outside: DataOutside;
  readonly names: readonly string[];
  readonly startedMs: number;
  /** The PVCs that the server mounts. */
  readonly own: readonly PersistentVolumeClaim[];
}

/** Returns the result instead if it needs no helper pod, or if none can find it. */
function targetOf(outside: DataOutside, { pod, claims }: PodVolumes): Target | LookResult {
  const { server } = outside;
  const mounted = mountedClaimsOf(server);
  if (mounted.length === 0) return 'absent';
  const own = claims.filter((claim) => mounted.includes(nameOf(claim)) && !isBlock(claim));
  const names = fileNamesOf(outside);
  const startedMs = parseTime(containerStatusOf(pod, server.container)?.state?.running?.startedAt);
  if (!names || startedMs === undefined || own.length === 0) return 'not-examined';
  return { outside, names, startedMs, own };
}

async function lookForNewFiles(
  shell: Shell,
  { outside, names, startedMs, own }: Target,
  mounted: readonly PersistentVolumeClaim[],
): Promise<{ result: LookResult; hasOlder?: boolean }> {
  const find = findInVolumes(
    own.map((claim) => mounted.indexOf(claim)),
    `-maxdepth ${DEPTH_MAX}`,
  );
  const tests = names.map((name) => `-name ${shellWord(name)}`).join(' -o ');
  const times = `${find} -type f \\( ${tests} \\) -exec stat -c %Y {} + 2>/dev/null`;
  // The first line shows whether a directory was unreadable, and the last has the newest time.
  const output = await outputOf(shell, `{ ${times} || echo -1; } | sort -n | sed -n '1p;$p'`);
  const [first, newestSeconds = 0] = output.split('\n', 2).map(Number);
  if (1000 * newestSeconds >= startedMs) return { result: 'found' };
  const hasSeenAll = first !== -1 && own.length === new Set(mountedClaimsOf(outside.server)).size;
  return { result: hasSeenAll ? 'absent' : 'not-examined', hasOlder: newestSeconds > 0 };
}
