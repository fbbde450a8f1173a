// What a restore refuses, reports or asks before it changes anything.
import {
  obtainConsent,
  refuseUnconfirmable,
  type ConsentWording,
} from '../../../../core/base/consent.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import {
  asDoubt,
  asNote,
  isLoss,
  needsConsent,
  type Concern,
} from '../../../../core/base/pure/concern.ts';
import { markedText } from '../../../../core/base/pure/warning.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { refuseUnmountedClaims } from '../claims/unmounted-claims.ts';
import { planIsolation } from '../isolated/isolate-copy.ts';
import { objectsToRestore } from '../isolated/isolated-objects.ts';
import { existenceIn } from '../objects/live-object.ts';
import { isForCopy, selectionOf } from '../plan/decide-restore.ts';
import { objectsForRefresh } from '../prepare/open-refresh.ts';
import type { PreparedRestore } from '../prepare/prepare-restore.ts';
import { storedSubject } from '../request/open-backup.ts';
import { restoredDatabases } from './check-databases.ts';
import { direction, objections, recoveryInOtherCluster } from './check-direction.ts';
import { droppedFields } from './check-fields.ts';
import { otherImages } from './check-images.ts';
import { membersOfCopy } from './check-members.ts';
import {
  changedAddresses,
  reachOfNewObjects,
  sharedFiles,
  sharedRecords,
} from './check-new-objects.ts';
import { refreshUnderOtherName } from './check-other-name.ts';
import { replicasInOtherSets } from './check-other-sets.ts';
import { copiedDatabases, reachOfRefreshedCopy } from './check-refresh.ts';
import { replicasOfOriginal } from './check-replicas.ts';
import { serviceIps } from './check-service-ips.ts';
import { databasesOutsideClaims } from './check-stopped-databases.ts';
import { lostDataSources, newerReleasedVolumes } from './check-volumes.ts';
import { warnOfFewerMembers } from './fewer-members.ts';
import type { CheckedRestore, Precaution } from './precaution.ts';
import { readWorkloads } from './replaced-workloads.ts';
import { reportOwners } from './report-owners.ts';

/** In the order in which they report. */
const PRECAUTIONS: readonly Precaution[] = [
  refreshUnderOtherName,
  direction,
  objections,
  recoveryInOtherCluster,
  onlyMember,
  smallerBackup,
  unmountedClaims,
  possibleIsolation,
  sharedFiles,
  sharedRecords,
  membersOfCopy,
  serviceIps,
  changedAddresses,
  reachOfNewObjects,
  copiedDatabases,
  reachOfRefreshedCopy,
  replicasOfOriginal,
  activeOwners,
  fewerMembers,
  otherImages,
  restoredDatabases,
  replicasInOtherSets,
  droppedFields,
  lostDataSources,
  newerReleasedVolumes,
  databasesOutsideClaims,
];

/**
 * Returns the warnings to give when the restore has ended. Throws OrdinalError, such as
 * `ORD_RESTORE_REACH`, `ORD_DATA_LOSS` or `ORD_RESTORE_DECLINED`.
 */
export async function takePrecautions(
  cluster: OpenCluster,
  prepared: PreparedRestore,
  work: OperationContext,
): Promise<string[]> {
  const { options } = prepared;
  const objects = objectsOf(prepared);
  const restore = {
    ...prepared,
    ...objects,
    ...(await readWorkloads(cluster.client, { ...prepared, ...objects })),
    cluster,
    work,
    exists: existenceIn(cluster.client),
  };
  const concerns: Concern[] = [];
  for (const precaution of PRECAUTIONS) {
    for (const concern of await precaution(restore)) {
      refuseUnconfirmable([concern], options, WORDING);
      if (!needsConsent(concern)) work.warn(markedText(concern), undefined, concern);
      concerns.push(concern);
    }
  }
  const lossesFirst = concerns.toSorted((a, b) => Number(isLoss(b)) - Number(isLoss(a)));
  await obtainConsent(lossesFirst, options, WORDING);
  return concerns.flatMap(({ afterwards }) => (afterwards ? `warning: ${afterwards}` : []));
}

const WORDING: ConsentWording = {
  question: (reasons) => `Restore although ${reasons.join(', and ')}?`,
  refusal: ({ message, remedy }) =>
    new OrdinalError('ORD_DATA_LOSS', `nothing was changed, because ${message}`, {
      action: `${remedy}. To restore anyway, confirm it in a terminal, or add --allow-data-loss`,
    }),
  declined: () =>
    new OrdinalError('ORD_RESTORE_DECLINED', 'the restore was declined, and changed nothing'),
};

function objectsOf({
  decision,
  parts,
  refresh,
}: PreparedRestore): Pick<CheckedRestore, 'selected' | 'created' | 'isIsolated'> {
  const { extent, to, isolated } = decision;
  const selection = selectionOf(decision);
  const backups = parts.filter(({ objects }) => objects.length > 0);
  if (extent.of === 'missing') {
    const selected = backups.map((backup) => ({
      backup,
      wanted: objectsToRestore(backup, selection),
    }));
    return { selected, created: selected, isIsolated: isolated };
  }
  const selected = backups.map((backup) => ({
    backup,
    wanted: objectsToRestore(backup, { set: to.subject && storedSubject(backup, to.subject) }),
  }));
  if (!refresh?.lacksWorkload || refresh.hasBegun)
    return { selected, created: [], isIsolated: false };
  const wanted = objectsForRefresh(refresh, decision);
  return {
    selected,
    created: [{ backup: refresh.original, wanted }],
    isIsolated: !!refresh.isolation,
  };
}

function onlyMember({ decision, options }: CheckedRestore): Concern[] {
  if (options.ordinal === undefined || decision.extent.of === 'member') return [];
  const message = 'this is the only member of its database, so it is restored as with --in-place';
  return [asNote('only-member', message)];
}

function smallerBackup({ isSmaller }: CheckedRestore): Concern[] {
  return isSmaller ? [asDoubt('smaller-backup', 'an earlier backup has much more data')] : [];
}

async function unmountedClaims({ cluster, created, decision }: CheckedRestore) {
  const isCopy = isForCopy(decision);
  for (const { wanted } of created)
    await refuseUnmountedClaims(cluster.client, { wanted, isCopy }, 'nothing was restored');
  return [];
}

async function possibleIsolation({
  cluster,
  created,
  decision,
  isIsolated,
  options,
}: CheckedRestore) {
  const { namespace } = decision.to;
  if (!isIsolated || namespace === undefined) return [];
  const { mayReachOriginal } = options;
  for (const part of created)
    await planIsolation(cluster.client, { ...part, namespace, mayReachOriginal });
  return [];
}

async function activeOwners({ cluster, backup, decision, work }: CheckedRestore) {
  if (decision.purpose !== 'create-copy')
    await reportOwners(cluster.client, { backup, set: decision.to.subject }, work);
  return [];
}

async function fewerMembers(restore: CheckedRestore) {
  const { cluster, decision, options, work } = restore;
  if (decision.purpose !== 'create-copy' && options.ordinal === undefined)
    await warnOfFewerMembers(cluster.client, restore, work);
  return [];
}
