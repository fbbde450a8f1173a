// Creates PVCs and fills them. Once a PVC's volume has been found empty, the Job that fills the PVC
// owns it until the data is complete. If the command is killed meanwhile, the PVC is deleted with
// that Job.
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import {
  isTerminating,
  keyOf,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { ignoring, isConflict, isNotFound } from '../../../../core/api/meta/status-error.ts';
import { memberClaimParts } from '../../../../core/api/ordinal/members.ts';
import { RESTORED_FROM, RESTORING_ANNOTATION } from '../../../../core/api/ordinal/restore-marks.ts';
import { persistentVolumeClaims } from '../../../../core/api/resources.ts';
import { transferAll } from '../../../../core/base/all-or-first-error.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { pollUntilDefined } from '../../../../core/client/poll.ts';
import { examineClaim, VolumeNotEmptyError } from '../../../../core/volume-copy/examine-volume.ts';
import {
  createHelper,
  mountAll,
  mountPathOf,
  type Helper,
  type HelperRequest,
} from '../../../../core/volume-copy/helper-job.ts';
import { Unschedulable } from '../../../../core/volume-copy/node-wait.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import type { MemberBlueprint } from '../../../../core/volume-copy/plan/member.ts';
import { withoutPlacement } from '../../../../core/volume-copy/plan/placement.ts';
import { deleteClaim } from '../../../../core/volume-guard/guard.ts';
import { notEmptyText } from '../../../../core/volume-guard/plan/judge-emptiness.ts';
import {
  writable,
  UNEXAMINED,
  isProvisioned,
  isUnexamined,
  BOUND_BY_CONTROLLER,
  emptinessIfUnbound,
  type EmptinessProof,
  deletedWith,
} from '../../../../core/volume-guard/plan/reason.ts';
import { finishVolumeReturns } from '../../../../core/volume-guard/return-volume.ts';
import { liveSet } from '../../../members/live-set.ts';
import type { StoredVolumeFiles } from '../../format/backup-format.ts';
import { claimUsers, mountRequestsOf, type ClaimUser } from '../../objects/claim-users.ts';
import { viewNamespace } from '../../objects/namespace-view.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import type { Blockers } from '../blockers/blockers.ts';
import { existingClaimsError } from '../live/claim-facts.ts';
import { claimState } from '../plan/claim-state.ts';
import { awaitBinding } from './await-binding.ts';
import { assertOnlyHelpersUse, patchClaim, rereadClaim } from './claim-identity.ts';
import { FILLED_UID, markFilled } from './filled-claims.ts';
import {
  setUnfinishedCopyAnnotation,
  checkVolumeWritable,
  handWrittenVolumeError,
  createClaimFromBackup,
  markDataKept,
  deleteUnexaminedClaim,
  cleanupContextOf,
} from './new-volumes.ts';
import { awaitStartOrRefusal } from './refused-selector.ts';
import { bindingOf } from './restore-class.ts';

/**
 * Which existing volumes a new PVC may bind to. `own-data`: empty volumes, or the PVC's own volume,
 * whose data is then kept. `empty`: only empty volumes. `none`: no existing volume, so a
 * provisioner has to create one.
 */
export type ExistingVolumePolicy = 'own-data' | 'empty' | 'none';

export interface ClaimsRestore {
  /**
   * The objects to restore, under their new names. They include those that an operator will create.
   */
  readonly objects: readonly KubernetesObject[];
  readonly backup: ReadBackup;
  /**
   * Other PVCs of the same members. A new volume has to be on the same node or in the same zone as
   * their volumes.
   */
  readonly beside?: readonly PersistentVolumeClaim[];
  readonly volumes: ReadonlyMap<PersistentVolumeClaim, StoredVolumeFiles>;
  readonly blockers: Blockers;
  readonly ignorePlacement: boolean;
  readonly volumeUse: ExistingVolumePolicy;
  /**
   * For a PVC that is restored without its workload: the member whose user and placement the helper
   * pod takes.
   */
  readonly member?: MemberBlueprint | undefined;
  /** The names of the PVCs that are created without their selector, which a provisioner refuses. */
  readonly withoutSelector?: readonly string[];
  /** Receives each PVC as soon as its data is complete. */
  readonly filled: Set<PersistentVolumeClaim>;
  /** Receives the error of each PVC whose data could not be written. */
  readonly failed: Map<PersistentVolumeClaim, unknown>;
}

interface Filling extends ClaimUser {
  /** The PVCs that are to be created. */
  readonly missing: readonly PersistentVolumeClaim[];
}

interface Started {
  readonly helper: Helper;
  /** The PVCs as they were created, in the order of `missing`. */
  readonly created: PersistentVolumeClaim[];
}

/**
 * Creates and fills the PVCs in `missing`. The caller must first block the workloads that use them.
 */
export async function fillClaims(
  cluster: OpenCluster,
  restore: ClaimsRestore & {
    readonly claims: readonly PersistentVolumeClaim[];
    readonly missing: readonly PersistentVolumeClaim[];
    readonly pods: readonly Pod[];
  },
  work: OperationContext,
): Promise<void> {
  const { objects, pods, missing, ignorePlacement } = restore;
  const fillings = claimUsers([...restore.claims, ...(restore.beside ?? [])], {
    objects,
    pods,
  }).map((user) => {
    const member = restore.member ?? user.member;
    return {
      ...user,
      member: ignorePlacement ? withoutPlacement(member) : member,
      missing: user.claims.filter((claim) => missing.includes(claim)),
    };
  });
  await finishVolumeReturns(cluster.client);
  const isMissing = (filling: Filling) => filling.missing.length > 0;
  // The helpers of all members run at once, so that their anti-affinity spreads them like the
  // members. A member that an earlier run has restored gets a helper too, unless its own pod is
  // already scheduled.
  const active = fillings.filter(
    (filling) => filling.isActive && (isMissing(filling) || !filling.member.pod?.spec?.nodeName),
  );
  if (active.some(isMissing)) await fillTogether(cluster, { ...restore, fillings: active }, work);
  for (const filling of fillings.filter(
    (candidate) => !candidate.isActive && isMissing(candidate),
  )) {
    await fillTogether(cluster, { ...restore, fillings: [filling] }, work);
  }
}

async function fillTogether(
  cluster: OpenCluster,
  restore: ClaimsRestore & { readonly fillings: readonly Filling[] },
  work: OperationContext,
): Promise<void> {
  const { fillings, withoutSelector = [] } = restore;
  const started = new Map<Filling, Started>();
  let refused: string[];
  for (const filling of fillings) await clearNames(cluster, { ...restore, filling }, work);
  try {
    for (const filling of fillings) {
      const count = fillings.length - started.size;
      const helper = await createHelper(cluster, { ...requestFor(filling, restore), count }, work);
      const created: PersistentVolumeClaim[] = [];
      started.set(filling, { helper, created });
      for (const claim of filling.missing) {
        created.push(await createClaim(cluster, { ...restore, claim, helper, filling }, work));
      }
    }
    refused = await awaitStartOrRefusal(
      cluster.client,
      [...started.values()].flatMap(({ created }) => created),
      startAll([...started].toSorted(([a], [b]) => a.missing.length - b.missing.length)),
    );
    if (refused.length === 0) {
      for (const { helper } of started.values()) await helper.dropMemberLabels();
      await transferAll([...started], ([filling, one]) =>
        fill(cluster, { ...restore, ...one, filling }, work),
      );
      return;
    }
  } catch (error) {
    throw withAdvice(error, restore);
  } finally {
    await Promise.all([...started.values()].map(({ helper }) => helper.remove()));
    for (const [filling, { created }] of started) {
      for (const [index, claim] of created.entries()) {
        const stored = filling.missing[index]!;
        if (restore.filled.has(stored)) continue;
        const isRefused = restore.failed.get(stored) instanceof VolumeNotEmptyError;
        await deleteUnexaminedClaim(
          cluster,
          { claim, examiner: requestFor(filling, restore), isRefused },
          cleanupContextOf(work),
        );
      }
    }
  }
  work.warn(
    `the selector of PVC ${refused.join(', ')} is left out, because the provisioner does not support it`,
    `change your manifests too`,
  );
  const again = { ...restore, withoutSelector: [...withoutSelector, ...refused] };
  await fillTogether(cluster, again, work);
}

/**
 * Removes the PVCs that an earlier restore created but did not get to examine, because it was
 * killed.
 */
async function clearNames(
  cluster: OpenCluster,
  restore: ClaimsRestore & { readonly filling: Filling },
  work: OperationContext,
) {
  const { filling, blockers, backup } = restore;
  const view = await viewNamespace(cluster.client, namespaceOf(filling.claims[0] ?? {}));
  for (const facts of filling.missing.map((claim) => blockers.factsOf(nameOf(claim), view))) {
    if (!facts.live || claimState(facts, backup.name) !== 'unused') continue;
    const disposal = { claim: facts.live, examiner: requestFor(filling, restore) };
    if (await deleteUnexaminedClaim(cluster, disposal, work)) continue;
    throw new OrdinalError(
      'ORD_RESTORE',
      `an earlier restore has left PVC ${keyOf(facts.live)}, which cannot be removed safely`,
    );
  }
}

/**
 * Starts the helper pods. Helpers that mount an existing volume start first, because that volume
 * dictates their node.
 */
async function startAll(helpers: readonly [Filling, Started][]): Promise<void> {
  const hasVolume = ([{ missing, claims }]: [Filling, Started]) => missing.length < claims.length;
  for (const batch of [helpers.filter(hasVolume), helpers.filter((helper) => !hasVolume(helper))]) {
    await Promise.all(batch.map(([, { helper }]) => helper.start()));
  }
}

function requestFor(
  { member, claims, missing, isActive }: Filling,
  { backup, volumes }: ClaimsRestore,
): HelperRequest {
  const complete = claims.filter((claim) => !missing.includes(claim));
  const [volume] = claims.flatMap((claim) => volumes.get(claim) ?? []);
  const fsGroup = member.template.spec?.securityContext?.fsGroup;
  return {
    ...backup.reader.helper,
    namespace: namespaceOf(claims[0] ?? {}),
    member,
    // The pod affinity of a member that will not run may be impossible to satisfy.
    placement: isActive ? 'as-member' : 'near-member',
    volumes: [
      ...mountAll(mountRequestsOf(missing), { readOnly: false }),
      ...complete.map((claim, index) => ({ name: `complete-${index}`, claim: nameOf(claim) })),
    ],
    findUser: async () => volume && (await backup.reader.ownerOf(volume, fsGroup)),
  };
}

/**
 * Creates the PVC. This may take several tries, because a set or another owner recreates a missing
 * PVC at once.
 */
async function createClaim(
  cluster: OpenCluster,
  restore: ClaimsRestore & {
    readonly claim: PersistentVolumeClaim;
    readonly helper: Helper;
    readonly filling: Filling;
  },
  work: OperationContext,
): Promise<PersistentVolumeClaim> {
  const { client } = cluster;
  const { claim, helper, backup, blockers, filling } = restore;
  const { namespace = '', name = '' } = claim.metadata;
  const marks = {
    [RESTORED_FROM]: backup.name,
    [RESTORING_ANNOTATION]: backup.name,
    [UNEXAMINED]: helper.owner.name,
  };
  const template = await liveTemplateOf(client, filling, name);
  const { selector: _refused, ...spec } = claim.spec ?? {};
  const wanted = restore.withoutSelector?.includes(name) ? { ...claim, spec } : claim;
  const binding = await bindingOf(client, wanted, { ...work, template });
  /**
   * The volume is examined only once for all retries, because a provisioner that reuses directories
   * chooses them by the PVC's name.
   */
  let seen: EmptinessProof | undefined;
  const remove = async (other: PersistentVolumeClaim) => {
    const look =
      seen ??
      (await examineClaim(cluster, { claim: other, examiner: requestFor(filling, restore) }, work));
    if (look.is === 'data') {
      await markDataKept(client, other);
      const action = 'run the command again to keep those files, or add --in-place to replace them';
      throw new OrdinalError('ORD_VOLUME_NOT_EMPTY', notEmptyText(other, look), { action });
    }
    if (!emptinessIfUnbound(other)) seen = look;
    await deleteClaim(client, other, { reason: look }).catch(ignoring(isConflict));
  };
  const displace = async () => {
    const existing = await client
      .resource(persistentVolumeClaims)
      .get({ namespace, name })
      .catch(ignoring(isNotFound));
    if (existing && isTerminating(existing)) return undefined;
    if (existing) {
      await awaitBinding(client, existing, work);
      const facts = blockers.factsOf(name, await viewNamespace(client, namespace));
      if (!facts.live || isTerminating(facts.live)) return undefined;
      if (claimState(facts, backup.name) !== 'unused' || isUnexamined(facts.live))
        throw existingClaimsError([facts.live]);
      await remove(facts.live);
    }
    return await createClaimFromBackup(client, claim, { ...binding, marks });
  };
  const waiting = { signal: work.signal, timeoutMs: timeoutOf(work), isEager: true };
  return await pollUntilDefined(displace, {
    ...waiting,
    what: `PVC ${keyOf(claim)} can be created`,
  });
}

async function liveTemplateOf(client: Client, { set }: Filling, claim: string) {
  const live = set && (await liveSet(client, set));
  const name = live && memberClaimParts(claim, live)?.template;
  return live?.spec?.volumeClaimTemplates?.find((template) => nameOf(template) === name);
}

async function fill(
  { client }: OpenCluster,
  restore: ClaimsRestore & Started & { readonly filling: Filling },
  work: OperationContext,
): Promise<void> {
  const { filling, helper, created, backup, volumes, blockers, volumeUse } = restore;
  const wanted = filling.missing.map((claim) => volumes.get(claim)!);
  const namespace = namespaceOf(filling.claims[0] ?? {});
  const target = await backup.reader.open(
    { client, namespace, shell: helper, volumes: wanted },
    work,
  );
  for (const [index, claim] of filling.missing.entries()) {
    const own = created[index]!;
    const checkUnused = () => assertOnlyHelpersUse(client, { claims: [own], blockers });
    try {
      // The helper mounts PVCs by name, so this checks that the PVC is still the one that was
      // created.
      await checkUnused();
      const bound = (await rereadClaim(client, own)) ?? own;
      const path = mountPathOf(index);
      if (volumeUse === 'none' && !isProvisioned(bound))
        throw handWrittenVolumeError(bound, bound.spec?.volumeName);
      // After a lost answer, `own` was read again, when Kubernetes may have bound any volume to it.
      const isNamed = !!own.spec?.volumeName && !own.metadata.annotations?.[BOUND_BY_CONTROLLER];
      const mayKeep = volumeUse === 'own-data' && isNamed;
      const reason = await checkVolumeWritable(client, {
        claim: bound,
        shell: helper,
        path,
        mayKeep,
      });
      if (!reason) continue;
      await setUnfinishedCopyAnnotation(client, bound, 'unfinished');
      await patchClaim(client, own, {
        ownerReferences: [deletedWith(helper.owner, reason)],
        annotations: { [UNEXAMINED]: null },
      });
      await target.fill(
        { volume: wanted[index]!, claim: keyOf(claim), path: writable(path, reason) },
        checkUnused,
      );
      await checkUnused();
      const ownerReferences = [{ $patch: 'delete', uid: helper.owner.uid }];
      // Without its mark, the PVC's own volume would seem to have the application's data if the
      // Job took the PVC along.
      if (mayKeep) {
        const annotations = { [UNEXAMINED]: helper.owner.name, [FILLED_UID]: uidOf(own) };
        await patchClaim(client, own, { ownerReferences, annotations });
      }
      await markFilled(client, bound, {
        backup: backup.name,
        ...(!mayKeep && { ownerReferences }),
      });
    } catch (error) {
      restore.failed.set(claim, error);
      throw error;
    }
    restore.filled.add(claim);
  }
}

function withAdvice(error: unknown, { ignorePlacement, volumeUse }: ClaimsRestore): unknown {
  const isOfPlacement =
    error instanceof OrdinalError &&
    (error instanceof Unschedulable || /(Priority|Runtime)Class/.test(error.message));
  if (!isOfPlacement || ignorePlacement) return error;
  // Only a verification uses no existing volume, and it has no such option.
  const anyway = volumeUse === 'none' ? '' : ', or restore its data anyway with --ignore-placement';
  const action = `the member could not run here either; add a node that it fits${anyway}`;
  return new OrdinalError(error.code, error.message, { action, cause: error });
}
