// Warns if a workload is restored without its Helm release. The workload runs, but `helm upgrade`
// no longer finds it.
import { releaseRecordSelector } from '../../../../core/api/meta/helm-release.ts';
import { titleOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { configMaps, secrets } from '../../../../core/api/resources.ts';
import type { Client } from '../../../../core/client/client.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { isHelmRecordOf, releaseOf } from '../../objects/helm-release.ts';
import { ownerOfSets } from '../../objects/operated-objects.ts';
import type { ReadBackup } from '../../read/read-backup.ts';

/**
 * Warns if the restored objects belong to a Helm release that is not installed. Call it only after
 * a restore under the original names. It never throws.
 */
export async function warnOfMissingRelease(
  client: Client,
  { backup, restored }: { backup: ReadBackup; restored: readonly KubernetesObject[] },
  { warn }: OperationContext,
): Promise<void> {
  const subject = ownerOfSets(restored) ?? restored.find(isWorkload);
  const release = subject && releaseOf(subject);
  if (!subject || !release) return;
  const namespace = namespaceOf(subject);
  const isRecord = (object: KubernetesObject) =>
    namespaceOf(object) === namespace && isHelmRecordOf(object, release);
  if (restored.some(isRecord) || (await isInstalled(client, namespace, release))) return;
  const remedy = backup.objects.some(isRecord)
    ? `to get the rest of it, restore release/${release} from the backup ${backup.name}`
    : `this backup does not have it, so run \`helm upgrade --install\` with the same chart and values, and back up release/${release} in future`;
  warn(
    `${titleOf(subject)} belongs to the Helm release ${release}, which was not found in this cluster; ${remedy}`,
  );
}

const isWorkload = (object: KubernetesObject) => isSet(object) || object.kind === 'Deployment';

async function isInstalled(client: Client, namespace: string, release: string): Promise<boolean> {
  const selection = { namespace, labelSelector: releaseRecordSelector(release), limit: 1 };
  const lists = await Promise.allSettled([
    client.resource(secrets).list(selection),
    client.resource(configMaps).list(selection),
  ]);
  return lists.some((list) => list.status === 'fulfilled' && list.value.items.length > 0);
}
