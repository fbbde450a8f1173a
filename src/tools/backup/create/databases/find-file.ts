// Looks for a file on the PVCs of a pod, whose container may not even have a shell.
import { shellWord } from '../../../../core/base/pure/shell-words.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { outputOf, withHelper } from '../../../../core/volume-copy/helper-job.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { trySecondMount } from '../../../../core/volume-copy/second-mount.ts';
import { findInVolumes } from '../../../stops/find-any-file.ts';
import { readerBeside, type PodVolumes } from '../../../stops/reader-beside.ts';

/** False also if the PVCs cannot be examined. It throws only if the operation is aborted. */
export async function hasFileOnClaims(
  cluster: OpenCluster,
  { name, ...volumes }: PodVolumes & { readonly name: string },
  work: OperationContext,
): Promise<boolean> {
  const { claims } = volumes;
  const request = readerBeside(cluster, volumes);
  const find = `${findInVolumes([...claims.keys()])} -type f -name ${shellWord(name)} -print -quit`;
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
