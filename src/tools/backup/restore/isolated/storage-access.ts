// Restores into a namespace that `restore --isolated` has cut off, without ending its isolation.
import { ignoring, isForbidden } from '../../../../core/api/meta/status-error.ts';
import { networkPolicies } from '../../../../core/api/other-resources.ts';
import type { Client } from '../../../../core/client/client.ts';
import { createLeasedJob, newJobName } from '../../../../core/volume-copy/leased-job.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import {
  ISOLATION_LABEL,
  isRehearsalPolicy,
  REHEARSAL_POLICY,
} from '../../objects/plan/isolation-policy.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { allowFetching, labelFetchingHelpers } from './isolation.ts';

/** `partial` if another NetworkPolicy lets pods out. Undefined unless the namespace is isolated. */
export async function isolationOf(client: Client, namespace: string) {
  const list = await client
    .resource(networkPolicies)
    .list({ namespace })
    .catch(ignoring(isForbidden));
  if (!list?.items.some(isRehearsalPolicy)) return undefined;
  const letsOut = list.items.some(
    ({ metadata, spec }) =>
      metadata.labels?.[ISOLATION_LABEL] !== REHEARSAL_POLICY && spec?.egress?.length,
  );
  return letsOut ? 'partial' : 'complete';
}

/** A Job without a pod, which owns what must not outlive the command. */
export function createLease(client: Client, namespace: string, work: OperationContext) {
  const template = { spec: { containers: [{ name: 'lease', image: 'none' }] } };
  return createLeasedJob(client, { namespace, name: newJobName(), template, parallelism: 0 }, work);
}

/** Calls `restore` with a backup whose helper pods may reach the storage from this namespace. */
export async function withStorageAccess<T>(
  client: Client,
  { backup, namespace, work }: { backup: ReadBackup; namespace: string; work: OperationContext },
  restore: (backup: ReadBackup) => Promise<T>,
): Promise<T> {
  if (!backup.reader.isFetchedByHelper || !(await isolationOf(client, namespace)))
    return await restore(backup);
  const job = await createLease(client, namespace, work);
  const { owner } = job;
  try {
    const { backup: labelled, fetchers } = labelFetchingHelpers(backup, owner);
    const scratch = { name: namespace, owner };
    await allowFetching(client, { scratch, policy: REHEARSAL_POLICY, fetchers });
    return await restore(labelled);
  } finally {
    await job.remove();
  }
}
