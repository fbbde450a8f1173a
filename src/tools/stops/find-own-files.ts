// Looks on a pod's PVCs for the files of its database, which overrule what its manifests suggest.
import type { PersistentVolumeClaim } from '../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import { isBlock } from '../../core/api/storage/volume-disk.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { shellWord } from '../../core/base/pure/shell-words.ts';
import { parseTime } from '../../core/base/pure/time.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { mountAll, mountPathOf, outputOf, withHelper } from '../../core/volume-copy/helper-job.ts';
import type { HelperPodRequirements, Shell } from '../../core/volume-copy/helper-job.ts';
import type { OperationContext } from '../../core/volume-copy/operation-context.ts';
import type { Member } from '../../core/volume-copy/plan/member.ts';
import { runningUserOf } from '../../core/volume-copy/running-user.ts';
import { trySecondMount } from '../../core/volume-copy/second-mount.ts';
import { mountsOf } from '../catalog/plan/data/workload.ts';
import type { PodWithDataOutside } from './plan/stop-losses.ts';

export interface FileSearch extends Pick<PodWithDataOutside, 'pod' | 'outside'> {
  readonly member: Member;
  readonly claims: readonly PersistentVolumeClaim[];
  readonly helper?: HelperPodRequirements;
}

/** Deep enough for `18/docker/global/pg_control` below a `subPath`. */
const DEPTH_MAX = 7;

/**
 * True if the running server has written its files to a PVC. Older files prove nothing, because
 * they may be from before the mount was changed. False if the PVCs cannot be examined.
 */
export async function hasOwnFilesOnPvc(
  cluster: OpenCluster,
  { pod, outside: { server, directory }, member, claims, helper }: FileSearch,
  work: OperationContext,
): Promise<boolean> {
  const { container, workload, database } = server;
  const status = pod.status?.containerStatuses?.find(({ name }) => name === container.name);
  const startedMs = parseTime(status?.state?.running?.startedAt);
  const names = database.files?.names;
  const mounted = workload.disks
    .filter((disk) => mountsOf(container, disk).length > 0)
    .flatMap((disk) => disk.claims);
  const own = claims.filter((claim) => mounted.includes(nameOf(claim)) && !isBlock(claim));
  if (directory.content !== 'files' || !names || startedMs === undefined || own.length === 0)
    return false;
  const request = {
    ...helper,
    namespace: namespaceOf(pod),
    member,
    placement: 'beside-member' as const,
    volumes: mountAll(
      own.map((claim) => ({ claim: nameOf(claim), isRaw: false })),
      { readOnly: true },
    ),
    findUser: () => runningUserOf(cluster, member),
  };
  let newestMs = 0;
  const look = async (shell: Shell) => {
    const paths = own.map((_, index) => mountPathOf(index)).join(' ');
    const tests = names.map((name) => `-name ${shellWord(name)}`).join(' -o ');
    const times = `find ${paths} -maxdepth ${DEPTH_MAX} -type f \\( ${tests} \\) -exec stat -c %Y {} +`;
    newestMs = 1000 * Number(await outputOf(shell, `${times} 2>/dev/null | sort -n | tail -n 1`));
  };
  await trySecondMount(own, () => withHelper(cluster, { request, work }, look)).catch(
    (error: unknown) => {
      work.signal.throwIfAborted();
      if (!(error instanceof OrdinalError)) throw error;
      work.warn(`the PVCs of ${nameOf(pod)} could not be examined: ${error.message}`);
    },
  );
  return newestMs >= startedMs;
}
