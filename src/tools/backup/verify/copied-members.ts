// What a verification does about members that know each other by name.
import { claimNames } from '../../../core/api/core/volume/claims-of-pod.ts';
import { controllerOf, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { Client } from '../../../core/client/client.ts';
import { readClusterIdentity, clusterOriginOf } from '../format/cluster-id.ts';
import type { ReadBackup } from '../format/read-backup.ts';
import { emptyStartOf, joinRiskOf, type CopiedSet } from '../members/copy-risks.ts';
import { mayReachCluster } from '../members/may-reach-cluster.ts';
import type { Observation, VerificationVerdict } from './plan/verdict.ts';

/** For a verification without isolation. Throws OrdinalError `ORD_VERIFY_ISOLATION`. */
export async function refuseJoiningCopy(
  client: Client,
  { sets, backup }: { readonly sets: readonly CopiedSet[]; readonly backup: ReadBackup },
  warn: (message: string) => void,
): Promise<void> {
  for (const copied of sets) {
    const risk = joinRiskOf(copied);
    if (!risk) continue;
    const namespace = namespaceOf(copied.original.set);
    const origin = clusterOriginOf(backup.info, await readClusterIdentity(client, namespace));
    if (!(await mayReachCluster(client, { origin, namespace }))) continue;
    if (!risk.isCertain) {
      warn(`warning: the copy may join the original, because ${risk.reason}`);
      continue;
    }
    const message = `without isolation, the copy could join the original and damage it: ${risk.reason}`;
    const action = 'omit --without-isolation, or verify in another cluster that is not linked';
    throw new OrdinalError('ORD_VERIFY_ISOLATION', message, { action });
  }
}

/**
 * A broker with another node name has not opened the restored data. Neither its start nor its
 * failure says anything about the backup, so only a command that succeeds decides.
 */
export function withEmptyBrokers(
  verdict: VerificationVerdict,
  { sets, seen }: { readonly sets: readonly CopiedSet[]; readonly seen: Observation },
  command: string | undefined,
): VerificationVerdict {
  const renamed = sets.filter((copied) => emptyStartOf(copied) !== undefined);
  if (renamed.length === 0) return verdict;
  if (verdict.result === 'passed' && command !== undefined) return verdict;
  const brokers = renamed.map(({ copy }) => nameOf(copy.set));
  const hasOtherDataFailed = seen.pods.some(
    ({ pod }) =>
      verdict.culprits?.includes(nameOf(pod)) &&
      claimNames(pod).length > 0 &&
      !brokers.includes(controllerOf(pod)?.name ?? ''),
  );
  if (hasOtherDataFailed) return verdict;
  const sentences = [
    ...renamed.map(emptyStartOf),
    verdict.reason ?? 'Add --run with a command that checks the restored files',
  ];
  return { result: 'inconclusive', reason: sentences.join('. ') };
}
