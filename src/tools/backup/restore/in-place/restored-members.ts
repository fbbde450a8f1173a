// The members of a running application whose data a backup has, each with its PVCs as they are now.
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import {
  controllerOf,
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { RESTORE_FINALIZER } from '../../../../core/api/ordinal/restore-finalizer.ts';
import { isBlock } from '../../../../core/api/storage/volume-disk.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import type { MemberBlueprint } from '../../../../core/volume-copy/plan/member.ts';
import { listVolumes } from '../../../../core/volume-guard/guard.ts';
import type { StoredVolumeFiles } from '../../format/backup-format.ts';
import { claimUsers } from '../../objects/claim-users.ts';
import { viewNamespace } from '../../objects/namespace-view.ts';
import { backupBeingWritten } from '../../plan/unfinished-restore.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { refuseTwoReservations } from '../claims/restore-class.ts';
import { claimFacts } from '../live/claim-facts.ts';
import { isVolumeLost } from '../live/lost-claims.ts';
import {
  treatmentOf,
  type ClassifiedMember,
  type ClaimRecreationReason,
  type ClassifiedClaim,
  claimState,
} from '../plan/claim-state.ts';

export interface RestoredVolume extends ClassifiedClaim {
  readonly files: StoredVolumeFiles;
  readonly loss: ClaimRecreationReason | undefined;
}

export interface RestoredMember extends ClassifiedMember {
  /** Absent for the pods of any other workload, and for a PVC that nothing uses. */
  readonly set: AnySet | undefined;
  /** The workloads of the whole application, as they are now. */
  readonly workloads: readonly KubernetesObject[];
  readonly member: MemberBlueprint;
  readonly volumes: readonly RestoredVolume[];
  /**
   * The PVCs of a member that is not in the backup. Their data is backed up, and then they are
   * deleted.
   */
  readonly surplus?: readonly PersistentVolumeClaim[];
}

export interface RestoredApplication {
  readonly namespace: string;
  readonly workloads: readonly KubernetesObject[];
  readonly isWanted: (claim: string) => boolean;
}

/** Throws OrdinalError `ORD_RESTORE_MEMBER`. */
export async function restoredMembers(
  client: Client,
  backup: ReadBackup,
  { namespace, workloads, isWanted }: RestoredApplication,
): Promise<RestoredMember[]> {
  const filesOf = (claim: KubernetesObject) =>
    backup.volumes.find((files) => `${files.namespace}/${files.claim}` === keyOf(claim));
  const stored = backup.objects
    .filter(isClaim)
    .filter(
      (claim) => namespaceOf(claim) === namespace && filesOf(claim) && isWanted(nameOf(claim)),
    )
    .filter((claim) => !backup.info.claimsWithoutData?.includes(keyOf(claim)));
  const view = await viewNamespace(client, namespace);
  const { pods } = view;
  const members: RestoredMember[] = [];
  for (const { set, member, claims, isActive } of claimUsers(stored, {
    objects: workloads,
    pods,
  })) {
    const pod = set && pods.find((candidate) => nameOf(candidate) === member.name);
    if (set) refuseForeignPod(set, pod);
    const volumes: RestoredVolume[] = [];
    for (const claim of claims) {
      const facts = claimFacts(nameOf(claim), view);
      const { live } = facts;
      const files = filesOf(claim)!;
      const isLost = await isVolumeLost(client, live, member.pod);
      const state = claimState({ ...facts, isVolumeLost: isLost }, backup.name);
      const { loss } = treatmentOf(state);
      if (live && !loss && isBlock(live) !== (files.kind === 'raw')) {
        const message = `PVC ${keyOf(claim)} has a different volumeMode than the one in the backup`;
        throw new OrdinalError('ORD_RESTORE_MEMBER', message);
      }
      if (loss) await refuseTwoReservations(client, claim, await listVolumes(client));
      volumes.push({ files, stored: claim, live, state, loss });
    }
    const unfinished = backupBeingWritten(
      pod ? [pod] : [],
      volumes.flatMap(({ live }) => live ?? []),
    );
    members.push({ set, workloads, member, isActive, volumes, unfinished });
  }
  return members;
}

/**
 * Throws if a pod with the member's name does not belong to the set. A pod with the restore
 * finalizer is accepted as the placeholder of an earlier run.
 */
function refuseForeignPod(set: AnySet, pod: Pod | undefined): void {
  if (!pod || controllerOf(pod)?.name === nameOf(set)) return;
  if (pod.metadata.finalizers?.includes(RESTORE_FINALIZER)) return;
  const message = `the pod ${nameOf(pod)} does not belong to ${set.kind} ${nameOf(set)}`;
  throw new OrdinalError('ORD_RESTORE_MEMBER', message, { action: 'delete or rename it' });
}
