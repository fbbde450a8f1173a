// `backup --cronjob`: records on the CronJob which PVCs this run has stored, for `ordinal audit`.
import { cronJobs } from '../../../core/api/other-resources.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { timeOfName } from '../format/backup-format.ts';
import { STORED_CLAIMS, withStoredClaims } from '../plan/stored-claims.ts';
import type { BackupResult } from './backup-options.ts';

export async function recordStoredClaimsOnCronJob(
  { client, namespace }: OpenCluster,
  name: string,
  backup: BackupResult,
): Promise<void> {
  const api = client.resource(cronJobs);
  const stored = { uids: backup.claims, seconds: Math.floor(timeOfName(backup.name) / 1000) };
  const annotations = {
    [STORED_CLAIMS]: withStoredClaims(await api.get({ namespace, name }), stored),
  };
  await api.patch({ namespace, name }, { type: 'merge', body: { metadata: { annotations } } });
}
