// Looks at the PVCs of a Redis that cannot be asked, whose container may not even have a shell.
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import {
  mountAll,
  outputOf,
  withHelper,
  type HelperPodRequirements,
} from '../../../../core/volume-copy/helper-job.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { runningUserOf } from '../../../../core/volume-copy/running-user.ts';
import { trySecondMount } from '../../../../core/volume-copy/second-mount.ts';
import { findInVolumes } from '../../../stops/find-any-file.ts';
import type { ClaimUser } from '../../objects/claim-users.ts';

/** False also if the PVCs cannot be examined. It throws only if the operation is aborted. */
export async function hasAppendOnlyFile(
  cluster: OpenCluster,
  {
    member,
    claims,
    helper,
  }: Pick<ClaimUser, 'member' | 'claims'> & { helper: HelperPodRequirements },
  work: OperationContext,
): Promise<boolean> {
  const mounts = claims.map((claim) => ({ claim: nameOf(claim), isRaw: false }));
  const request = {
    ...helper,
    namespace: namespaceOf(claims[0]!),
    member,
    placement: 'beside-member' as const,
    volumes: mountAll(mounts, { readOnly: true }),
    findUser: () => runningUserOf(cluster, member),
  };
  const find = `${findInVolumes([...claims.keys()])} -type f -name '*.aof' -print -quit`;
  let found = '';
  // The loss of this helper pod is no reason to restart the whole backup.
  const apart = { ...work, onHelperLost: undefined };
  await trySecondMount(claims, () =>
    withHelper(cluster, { request, work: apart }, async (shell) => {
      found = await outputOf(shell, find);
    }),
  ).catch(() => work.signal.throwIfAborted());
  return found !== '';
}
