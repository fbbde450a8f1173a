// A restore that creates a copy may find the PVCs of an earlier one. This module keeps a new
// workload from starting on their data, and says how to get the data of the backup instead.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { apiGroupOf } from '../../../../core/api/meta/group-kind.ts';
import {
  controllerOf,
  keyOf,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { restoredFromOf } from '../../../../core/api/ordinal/restore-marks.ts';
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import { commandOf, quoted } from '../../../../core/base/pure/command.ts';
import type { Client } from '../../../../core/client/client.ts';
import { backupScopeOf } from '../../format/backup-format.ts';
import { byNamespace } from '../../objects/claim-users.ts';
import { listWorkloads } from '../../objects/claim-workloads.ts';
import { viewNamespace } from '../../objects/namespace-view.ts';
import { isSetName } from '../../objects/set-name.ts';
import { isMemberClaim } from '../../objects/set-objects.ts';
import { REPLACED_DATA } from '../../plan/restore-record.ts';
import { patchClaim } from '../claims/claim-identity.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';
import { DIRECTION_HINT, refreshCommand, type DecidedRestore } from '../request/restore-command.ts';
import { serversUsing } from './backup-for-copy.ts';

/** On a PVC of a copy: its own UID, once the workload that may change its data has existed. */
const STARTED_UID = 'ordinal.dev/started-uid';

const wasStarted = (claim: PersistentVolumeClaim) =>
  claim.metadata.annotations?.[STARTED_UID] === uidOf(claim);

/** Without this mark, a missing workload means that the restore of the copy is unfinished. */
export async function markClaimsOfStartedCopy(
  client: Client,
  claims: readonly KubernetesObject[],
): Promise<void> {
  for (const same of byNamespace(claims as PersistentVolumeClaim[])) {
    const namespace = namespaceOf(same[0]!);
    const workloads = await listWorkloads(client, namespace);
    const used = serversUsing(same.map(nameOf), workloads).flatMap((workload) => workload.claims);
    for (const claim of (await viewNamespace(client, namespace)).claims) {
      if (used.includes(nameOf(claim)) && restoredFromOf(claim) && !wasStarted(claim))
        await patchClaim(client, claim, { annotations: { [STARTED_UID]: uidOf(claim) } });
    }
  }
}

interface WantedCopy extends DecidedRestore {
  readonly wanted: readonly ObjectToRestore[];
}

interface EarlierCopy {
  /** The PVCs that the restore would fill. */
  readonly claims: readonly KubernetesObject[];
  /** How to give the copy the data of the backup. */
  readonly advice: string;
  /** The PVCs on which a new workload would start, although an earlier one has used them. */
  readonly abandoned: readonly PersistentVolumeClaim[];
}

/**
 * Runs the restore of a copy, which gets the advice for PVCs that exist. Throws OrdinalError
 * `ORD_RESTORE_EXISTS`.
 */
export async function withEarlierCopy<T>(
  client: Client,
  copy: WantedCopy,
  restore: (advice: string | undefined) => Promise<T>,
): Promise<T> {
  const earlier = await findEarlierCopy(client, copy);
  if (!earlier) return await restore(undefined);
  const { claims, advice, abandoned } = earlier;
  if (abandoned.length > 0) {
    const message = `the copy would start on the data that an earlier copy has left in PVC ${abandoned.map(keyOf).join(', ')}, so nothing was restored`;
    throw new OrdinalError('ORD_RESTORE_EXISTS', message, { action: advice });
  }
  const ofCopy = copy.decision.isPromotion ? [] : claims;
  try {
    const result = await restore(advice);
    await markClaimsOfStartedCopy(client, ofCopy);
    return result;
  } catch (error) {
    if (error instanceof OrdinalError && error.code === 'ORD_RESTORE_EXISTS')
      throw new OrdinalError(error.code, error.message, { action: advice });
    // The workloads may exist despite the failure. The first error is the one to report.
    await markClaimsOfStartedCopy(client, ofCopy).catch((cause: unknown) =>
      copy.options.warn?.(
        `warning: the PVCs of the copy could not be marked as used: ${errorMessage(cause)}`,
        `Repeat this command before you delete its workloads, or a later copy starts on their data`,
      ),
    );
    throw error;
  }
}

/** Undefined unless the restore creates a copy that has data. */
export async function findEarlierCopy(
  client: Client,
  copy: WantedCopy,
): Promise<EarlierCopy | undefined> {
  const { backup, wanted, decision } = copy;
  const withData = wanted.filter(({ volume }) => volume);
  const first = withData[0]?.object;
  if (!first || decision.purpose !== 'create-copy') return undefined;
  const namespace = namespaceOf(first);
  const claims = withData.map(({ object }) => object);
  const objects = wanted.map(({ object }) => object);
  const names = claims.map(nameOf);
  const workloads = await listWorkloads(client, namespace);
  const present = (await viewNamespace(client, namespace)).claims.filter(
    (claim) =>
      names.includes(nameOf(claim)) ||
      objects.some((object) => isSet(object) && isMemberClaim(claim, object)),
  );
  const abandoned = present
    .filter((claim) => wasStarted(claim) && names.includes(nameOf(claim)))
    .filter((claim) => serversUsing([nameOf(claim)], workloads).length === 0)
    .filter((claim) => serversUsing([nameOf(claim)], objects).length > 0);
  const isRefreshed = (claim: PersistentVolumeClaim) =>
    restoredFromOf(claim) === backup.name && REPLACED_DATA in (claim.metadata.annotations ?? {});
  const toRefresh =
    abandoned.length === 0 && present.every(isRefreshed)
      ? 'the copy has been refreshed from this backup; to do that once more, add --in-place'
      : `to replace the data of the copy, run ${quoted(refreshCommand(copy))}`;
  return { claims, advice: adviceFor(copy, { toRefresh, present, workloads }), abandoned };
}

interface Found {
  readonly toRefresh: string;
  readonly present: readonly PersistentVolumeClaim[];
  readonly workloads: readonly KubernetesObject[];
}

function adviceFor(
  { backup, decision }: WantedCopy,
  { toRefresh, present, workloads }: Found,
): string {
  const { from, to, target, origin, isPromotion } = decision;
  if (isPromotion)
    return `the backup is of a copy, and the target is its original; ${DIRECTION_HINT}`;
  if (target?.name === undefined) return toRefresh;
  const isOfCopy = (claim: PersistentVolumeClaim) =>
    wasStarted(claim) || backupScopeOf(restoredFromOf(claim) ?? '') === backupScopeOf(backup.name);
  if (present.some(isOfCopy)) return deletionAdvice(present, workloads);
  // The name may be that of another application, whose deletion nobody should be told.
  const isElsewhere = to.namespace !== from.namespace || origin === 'other';
  const isOfSet = !!from.subject && isSetName(from.subject);
  return isElsewhere && isOfSet
    ? toRefresh
    : 'they are not known to be a copy, so choose another name';
}

function deletionAdvice(
  claims: readonly PersistentVolumeClaim[],
  workloads: readonly KubernetesObject[],
): string {
  const namespace = ['-n', namespaceOf(claims[0]!)];
  const owners = serversUsing(claims.map(nameOf), workloads).map(({ object }) => {
    const { apiVersion, kind, name } = controllerOf(object) ?? { ...object, name: nameOf(object) };
    return `${kind.toLowerCase()}.${apiGroupOf({ ...object, apiVersion })}/${name}`;
  });
  const commands = [
    ...[...new Set(owners)].map((owner) => ['delete', owner, ...namespace, '--cascade=foreground']),
    ['delete', 'pvc', ...claims.map(nameOf), ...namespace, '--ignore-not-found'],
  ];
  return `for a fresh copy, delete this one with its data, and restore again: ${quoted(...commands.map((args) => commandOf('kubectl', ...args)))}`;
}
