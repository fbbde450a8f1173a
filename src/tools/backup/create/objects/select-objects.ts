// The first step of a backup: it selects the objects, and warns of what concerns them.
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { readMissingClaimWarnings } from '../../../../core/workload/stopped-claims.ts';
import { restoreHookWarnings } from '../../objects/restore-hooks.ts';
import type { SetName } from '../../objects/set-name.ts';
import { isPattern } from '../../plan/namespace-patterns.ts';
import type { BackupOptions } from '../backup-options.ts';
import { backupObjects, type BackupObjects } from './backup-objects.ts';
import { withoutUnstorableNamespaces } from './unfit-namespaces.ts';
import { withoutCredentials } from './without-credentials.ts';

export async function selectObjects(
  cluster: OpenCluster,
  { set, options }: { set: SetName | undefined; options: BackupOptions },
  work: OperationContext,
): Promise<BackupObjects> {
  const read = await backupObjects(cluster, set, options.excludeNamespace);
  const selected = await withoutUnstorableNamespaces(withoutCredentials(read, options), {
    isCluster: !set,
  });
  const { objects, notes, excluded } = selected;
  for (const { what, reason } of notes) work.warn(`${what}: ${reason}`);
  for (const warning of restoreHookWarnings(objects)) work.warn(...warning);
  for (const warning of await readMissingClaimWarnings(cluster.client, objects)) work.warn(warning);
  warnOfExclusions(excluded, options, work);
  return selected;
}

function warnOfExclusions(
  excluded: readonly string[],
  options: BackupOptions,
  work: OperationContext,
) {
  for (const name of excluded) work.warn(`namespace ${name} is excluded`);
  for (const name of options.excludeNamespace ?? [])
    if (!isPattern(name) && !excluded.includes(name))
      work.warn(`there is no namespace ${name} to exclude`);
}
