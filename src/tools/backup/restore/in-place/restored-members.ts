// The members of a running application whose data a backup has, each with its PVCs as they are now.
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { controllerOf, keyOf, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { ignoring, isHidden } from '../../../../core/api/meta/status-error.ts';
import { ordinalSets, type AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { RESTORE_FINALIZER } from '../../../../core/api/ordinal/restore-finalizer.ts';
import { INCOMPLETE } from '../../../../core/api/ordinal/restore-marks.ts';
import { statefulSets } from '../../../../core/api/resources.ts';
import { isBlock } from '../../../../core/api/storage/volume-disk.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import type { Member } from '../../../../core/volume-copy/plan/member.ts';
import type { VolumeFiles } from '../../format/backup-format.ts';
import { claimUsers } from '../../objects/claim-users.ts';
import { unfinishedRestoreOf } from './held-member.ts';
import { isClaim } from '../../objects/stored-objects.ts';
import { claimFacts, viewNamespace } from '../claims/claim-facts.ts';
import { claimState } from '../plan/next-step.ts';
import { lossOf, type Loss } from './lost-claims.ts';
import type { ReadBackup } from '../../format/read-backup.ts';

export interface RestoredVolume {
  readonly files: VolumeFiles;
  /** As in the backup. */
  readonly stored: PersistentVolumeClaim;
  readonly live: PersistentVolumeClaim | undefined;
  readonly loss: Loss | undefined;
}

export interface RestoredMember {
  /** Absent for the pods of any other workload, and for a PVC that nothing uses. */
  readonly set: AnySet | undefined;
  /** Those of the whole application, as they are now. */
  readonly workloads: readonly KubernetesObject[];
  readonly member: Member;
  /** Its set runs it. */
  readonly isActive: boolean;
  readonly volumes: readonly RestoredVolume[];
  /** The backup of an earlier run, which has left its volumes incomplete. */
  readonly unfinished: string | undefined;
}

/** The set may have become one of the other kind since the backup. */
export async function liveSet(client: Client, set: KubernetesObject): Promise<AnySet | undefined> {
  const name = { namespace: namespaceOf(set), name: nameOf(set) };
  const unlessHidden = ignoring(isHidden);
  return (
    (await client.resource(ordinalSets).get(name).catch(unlessHidden)) ??
    (await client.resource(statefulSets).get(name).catch(unlessHidden))
  );
}

export interface Application {
  readonly namespace: string;
  readonly workloads: readonly KubernetesObject[];
  readonly isWanted: (claim: string) => boolean;
}

/** Throws OrdinalError `ORD_RESTORE_MEMBER`. */
export async function restoredMembers(
  client: Client,
  backup: ReadBackup,
  { namespace, workloads, isWanted }: Application,
): Promise<RestoredMember[]> {
  const filesOf = (claim: KubernetesObject) =>
    backup.volumes.find((one) => `${one.namespace}/${one.claim}` === keyOf(claim));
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
    const pod = set && pods.find((one) => nameOf(one) === member.name);
    if (set) refuseStranger(set, pod);
    const volumes: RestoredVolume[] = [];
    for (const claim of claims) {
      const facts = claimFacts(nameOf(claim), view);
      const [{ live }, files] = [facts, filesOf(claim)!];
      const isUnused = claimState(facts, backup.name) === 'replaceable';
      const loss = isUnused ? 'empty' : await lossOf(client, live, member.pod);
      if (live && !loss && isBlock(live) !== (files.kind === 'raw')) {
        const message = `PVC ${keyOf(claim)} has a different volumeMode than the one in the backup`;
        throw new OrdinalError('ORD_RESTORE_MEMBER', message);
      }
      volumes.push({ files, stored: claim, live, loss });
    }
    const [incomplete] = volumes.flatMap(
      ({ live }) => live?.metadata.annotations?.[INCOMPLETE] ?? [],
    );
    const unfinished = (pod && unfinishedRestoreOf(pod)) ?? incomplete;
    members.push({ set, workloads, member, isActive, volumes, unfinished });
  }
  return members;
}

/** A pod with the finalizer is the placeholder of an earlier run. */
function refuseStranger(set: AnySet, pod: Pod | undefined): void {
  if (!pod || controllerOf(pod)?.name === nameOf(set)) return;
  if (pod.metadata.finalizers?.includes(RESTORE_FINALIZER)) return;
  const message = `the pod ${nameOf(pod)} does not belong to ${set.kind} ${nameOf(set)}`;
  throw new OrdinalError('ORD_RESTORE_MEMBER', message, { action: 'delete or rename it' });
}
