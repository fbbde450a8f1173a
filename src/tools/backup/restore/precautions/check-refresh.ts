// The precautions against an existing copy that would affect its original with the original's data.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { asNote, asWarning, type Concern } from '../../../../core/base/pure/concern.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { backupObjects } from '../../create/objects/backup-objects.ts';
import { claimWorkloads } from '../../objects/claim-workloads.ts';
import { isRenderedBy } from '../../objects/helm-release.ts';
import { CLAIM_SUBJECT, isSetName, type SetName } from '../../objects/set-name.ts';
import { reachOfLiveCopy } from '../copies/reach.ts';
import { refreshCommand } from '../request/restore-command.ts';
import { checkCopiedDatabases } from './check-copied-databases.ts';
import { doubtOfReach } from './check-new-objects.ts';
import type { CheckedRestore } from './precaution.ts';

export async function copiedDatabases(restore: CheckedRestore): Promise<Concern[]> {
  const { cluster, backup, decision, refresh, options, work } = restore;
  if (!refresh || refresh.hasBegun) return [];
  const { original, workloads, isolation } = refresh;
  const copy = {
    backup,
    set: decision.to.subject!,
    originals: original.objects.filter((object) => namespaceOf(object) === decision.from.namespace),
    keepsNames: decision.keepsNames,
    workloads,
    again: refreshCommand(restore),
    isIsolated: isolation === 'complete',
    mayReach: options.mayReachOriginal === true,
  };
  await checkCopiedDatabases(cluster.client, copy, work);
  return [];
}

export async function reachOfRefreshedCopy(restore: CheckedRestore): Promise<Concern[]> {
  const { cluster, decision, refresh, options, work } = restore;
  if (!refresh || refresh.hasBegun) return [];
  const set = decision.to.subject!;
  const live = await objectsOfCopy(cluster, { set, workloads: refresh.workloads }, work);
  const { shared, reaching } = reachOfLiveCopy(live, refresh.stored, decision);
  if (shared.length > 0 && !options.mayReachOriginal) {
    const message = `with the original's data, the copy could change or delete the original's files: ${shared.join('; ')}`;
    const action = 'mount them read-only in the copy, or add --may-reach-original';
    throw new OrdinalError('ORD_RESTORE_REACH', message, { action });
  }
  const isIsolated = refresh.isolation === 'complete';
  const texts = [...shared];
  // Isolation blocks the network, but not a volume that the copy shares with the original.
  if (!isIsolated) texts.push(...reaching);
  const message = isIsolated
    ? `namespace ${set.namespace} stays isolated; the data has the original's passwords`
    : `the data has the ${decision.isPromotion ? 'copy' : 'original'}'s passwords and addresses, and what is in volumes is not checked`;
  return [
    ...texts.map((text) => asWarning('reaches-original', text)),
    asNote('refreshed-copy', message),
    ...(texts.length > 0 ? doubtOfReach(restore) : []),
  ];
}

async function objectsOfCopy(
  cluster: OpenCluster,
  { set, workloads }: { set: SetName; workloads: readonly KubernetesObject[] },
  { warn }: OperationContext,
): Promise<readonly KubernetesObject[]> {
  if (set.kind === CLAIM_SUBJECT)
    return claimWorkloads([set.name], { live: workloads, stored: [], pods: [] }).map(
      ({ object }) => object,
    );
  const kind = workloads.find((object) => isSet(object) && nameOf(object) === set.name)?.kind;
  try {
    const read = await backupObjects(cluster, isSetName(set) && kind ? { ...set, kind } : set);
    for (const { what, reason } of read.leftOut) warn(`not checked: ${what}: ${reason}`);
    return read.objects;
  } catch (error) {
    // The copy has only its PVCs left, or Helm has not installed it.
    if (!(error instanceof OrdinalError) || error.code !== 'ORD_BACKUP_WHAT') throw error;
    return set.kind === 'Helm release'
      ? workloads.filter((object) => isRenderedBy(object, set.name))
      : [];
  }
}
