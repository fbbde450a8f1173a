// Asks for the reasons against a stop that concern a backup without snapshots.
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { namespaceOf, keyOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { persistentVolumeClaims } from '../../../../core/api/resources.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { poll } from '../../../../core/client/poll.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import type { MemberBlueprint } from '../../../../core/volume-copy/plan/member.ts';
import { UNREADY_MS_MAX } from '../../../stops/plan/other-members.ts';
import type { StopObjection } from '../../../stops/plan/stop-facts.ts';
import { reasonsAgainstStop, type StopReason } from '../../../stops/plan/stop-reasons.ts';
import { readNextPodFacts } from '../../../stops/read-next-pod.ts';
import type { ClaimUser } from '../../objects/claim-users.ts';
import type { ExaminedDatabases } from '../databases/examine-databases.ts';

const isCertain = ({ isGuess }: StopReason) => !isGuess;

/** The PVCs of such a pod are copied while it runs. */
export async function wouldLoseDatabase(pod: Pod, databases: ExaminedDatabases): Promise<boolean> {
  const outside = await databases.dataOutsideOf(pod);
  return reasonsAgainstStop({ pod, outside }, ['data-not-on-pvc']).some(isCertain);
}

/** The last check before the eviction. Throws OrdinalError `ORD_BACKUP_STOP`. */
export async function refuseLossOfData(
  { client }: OpenCluster,
  pod: Pod,
  databases: ExaminedDatabases,
): Promise<void> {
  const api = client.resource(persistentVolumeClaims);
  const claims = await Promise.all(
    claimNames(pod).map((name) => api.get({ namespace: namespaceOf(pod), name })),
  );
  const facts = { pod, claims, outside: await databases.dataOutsideOf(pod) };
  const reasons = reasonsAgainstStop(facts, ['claim-being-deleted', 'data-not-on-pvc']);
  const reason = reasons.find(isCertain);
  if (reason) throw new OrdinalError('ORD_BACKUP_STOP', reason.message, { action: reason.action });
}

/**
 * Why the pod's successor would not work. A pod in which nothing runs has nothing to lose. A
 * rollout that may only be slow gets some time to prove its template.
 */
export async function obstacleToStop(
  { client }: OpenCluster,
  { set, member, claims }: ClaimUser,
  work: OperationContext,
): Promise<StopReason | undefined> {
  const { pod } = member;
  if (!pod?.status?.containerStatuses?.some(({ state }) => state?.running)) return undefined;
  const ask = async () => {
    const facts = await readNextPodFacts(client, { set, member: { ...member, pod }, claims }, work);
    return reasonsAgainstStop(facts, ['no-node', 'missing-config', 'unproven-template'])[0];
  };
  const waiting = { signal: work.signal, timeoutMs: Math.min(timeoutOf(work), UNREADY_MS_MAX) };
  return (await poll(ask, (reason) => !reason?.isTransient, waiting)).last;
}

/** Thrown for a pod that changes its files, and may not stop or could not start again. */
export class CannotRestart extends OrdinalError {
  constructor({ message, action }: StopObjection) {
    super('ORD_BACKUP_STOP', `${message}; its volumes cannot be copied while it writes`, {
      action: `${action}, or use snapshots`,
    });
  }
}

/** Throws OrdinalError `ORD_BACKUP_STOP` if no wait would make it safe to stop the member. */
export function refuseUnstoppable(set: AnySet, { name, template, pod }: MemberBlueprint): void {
  const refuse = (reason: string, action: string) => {
    const message = `cannot stop ${name} of ${set.kind} ${keyOf(set)} for the backup: ${reason}`;
    throw new OrdinalError('ORD_BACKUP_STOP', message, { action });
  };
  if (template.spec?.nodeName) {
    refuse(
      'its template sets nodeName, so it would start again during the copy',
      'use a nodeSelector instead of nodeName',
    );
  }
  const isOutdated = pod && reasonsAgainstStop({ set, pod }, ['outdated-template']).length > 0;
  if (isOutdated && set.spec?.updateStrategy?.type === 'OnDelete') {
    refuse(
      'with the OnDelete strategy it would return with the new template',
      'finish the update first, or revert the template',
    );
  }
}
