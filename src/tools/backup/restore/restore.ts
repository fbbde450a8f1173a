// The steps of a restore: of what a backup has and the cluster lacks, or of the data of a running
// application or of one member.
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { withOutageRetries } from '../../../core/client/outage-retries.ts';
import {
  operationContextOf,
  type OperationContext,
} from '../../../core/volume-copy/operation-context.ts';
import { retryIfHelperLost } from '../../../core/volume-copy/start-again.ts';
import { assertClaimsStillExist } from './claims/claim-identity.ts';
import { noteOriginOnVolumes } from './claims/volume-origin.ts';
import type { RestoreResult, UncheckedResult } from './creation/restore-result.ts';
import { holdingSource } from './hold-source.ts';
import { restoreInPlace } from './in-place/restore-in-place.ts';
import { restoreMember } from './in-place/restore-member.ts';
import {
  checkTerminatingNamespaces,
  refuseTerminatingNamespace,
} from './live/terminating-namespace.ts';
import { resolveSubject } from './one-object/named-object.ts';
import { restoreObject } from './one-object/restore-object.ts';
import { decideRestore, type RestoreDecision } from './plan/decide-restore.ts';
import { requestOf } from './plan/restore-request.ts';
import { takePrecautions } from './precautions/take-precautions.ts';
import { fitToTarget, openSource, type PreparedRestore } from './prepare/prepare-restore.ts';
import { readFacts } from './read-facts.ts';
import { refuseInvalidOptions } from './request/invalid-options.ts';
import type { RestoreOptions } from './request/restore-options.ts';
import { setOfMember } from './request/set-of-member.ts';
import { restoreMissing } from './restore-missing.ts';

/**
 * Restores all that it can. If anything is left, it reports each object to `warn` and throws
 * OrdinalError. Calling it again continues with what is missing.
 */
export async function restore(given: OpenCluster, options: RestoreOptions): Promise<RestoreResult> {
  return (await decideAndRestore(given, options)).result;
}

/** Like `restore`, for a caller whose report depends on the decision. One object needs none. */
export async function decideAndRestore(
  given: OpenCluster,
  options: RestoreOptions,
): Promise<{ decision?: RestoreDecision; result: RestoreResult }> {
  const work = operationContextOf(options);
  const cluster = withOutageRetries(given, work);
  const named = await resolveSubject(cluster, options);
  if ('stored' in named)
    return { result: await restoreObject(cluster.client, named.stored, options) };
  const { prepared, afterwards } = await planRestore(cluster, named.options);
  const { claims, ...result } = await holdingSource(given.client, { prepared, work }, () =>
    write(cluster, prepared, work),
  );
  if (result.hasWritten) await noteOriginOnVolumes(cluster.client, claims);
  await assertClaimsStillExist(cluster.client, claims, result.member && result.backup);
  for (const warning of afterwards) work.warn(warning);
  return { decision: prepared.decision, result };
}

/** The steps that change nothing. A dry run takes them too. */
export async function planRestore(
  cluster: OpenCluster,
  options: RestoreOptions,
  { isDryRun = false } = {},
) {
  const work = operationContextOf(options);
  refuseInvalidOptions(options);
  const request = requestOf(options);
  const source = await openSource(cluster, request, options);
  const decision = decideRestore(request, await readFacts(cluster.client, request, source));
  const { namespace } = decision.to;
  if (namespace) await refuseTerminatingNamespace(cluster.client, namespace);
  else await checkTerminatingNamespaces(cluster.client, source.backup, work);
  const prepared = await fitToTarget(cluster, { source, decision, options }, work);
  const afterwards = await takePrecautions(cluster, { ...prepared, isDryRun }, work);
  return { prepared, afterwards };
}

async function write(
  cluster: OpenCluster,
  prepared: PreparedRestore,
  work: OperationContext,
): Promise<UncheckedResult> {
  const { backup, decision } = prepared;
  const {
    extent,
    to: { subject },
  } = decision;
  if (extent.of === 'missing' || !subject) return await restoreMissing(cluster, prepared, work);
  const replaceMember = (ordinal: number) => {
    const member = { ...prepared, set: setOfMember(backup, subject, ordinal), ordinal };
    return retryIfHelperLost(work, (attempt) => restoreMember(cluster, member, attempt));
  };
  const { members, leftRunning, ...written } = await (extent.of === 'member'
    ? replaceMember(extent.ordinal)
    : restoreInPlace(cluster, { ...prepared, subject }, work));
  return {
    backup: backup.name,
    made: 0,
    kept: 0,
    volumes: 0,
    hasWritten: members.length > 0 || leftRunning.length === 0,
    toApplyAgain: [],
    ...written,
    member: members.join(', '),
    ...(leftRunning.length > 0 && { leftRunning }),
  };
}
