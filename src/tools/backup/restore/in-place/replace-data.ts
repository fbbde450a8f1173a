// Gives the PVCs of a running application the data of a backup. The backup, the helper pods and
// their image are checked before any pod is stopped. Once data has been deleted, the application
// stays down until a run has succeeded.
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { nameOf, uidOf, isTerminating, keyOf } from '../../../../core/api/meta/object.ts';
import {
  INCOMPLETE_RESTORE_ANNOTATION,
  RESTORED_FROM,
  restoredMarks,
  RESTORING_ANNOTATION,
  hasKeptData,
} from '../../../../core/api/ordinal/restore-marks.ts';
import { REPLACE_VOLUME_ANNOTATION } from '../../../../core/api/storage/lost-volume.ts';
import { allOrFirstError, transferAll } from '../../../../core/base/all-or-first-error.ts';
import { OrdinalError, errorMessage } from '../../../../core/base/errors.ts';
import { assert } from '../../../../core/base/pure/assert.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { planHelper } from '../../../../core/volume-copy/helper-job.ts';
import {
  createLeasedJob,
  newJobName,
  type LeasedJob,
} from '../../../../core/volume-copy/leased-job.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { withoutPlacement } from '../../../../core/volume-copy/plan/placement.ts';
import { deleteClaim } from '../../../../core/volume-guard/guard.ts';
import {
  emptinessIfUnbound,
  type LossReason,
  UNEXAMINED,
} from '../../../../core/volume-guard/plan/reason.ts';
import { StopGate } from '../../../stops/stop-gate.ts';
import { isTemporaryObject } from '../../objects/stored-objects.ts';
import {
  PROTECTED_CLAIMS_ANNOTATION,
  claimsOfBlocker,
  RESTORED_BY_ANNOTATION,
} from '../../plan/blocker-pod.ts';
import {
  RESTORE_RECORD,
  REPLACED_DATA,
  UNPACKING_ANNOTATION,
  FILLED_FROM_ANNOTATION,
} from '../../plan/restore-record.ts';
import { mayHaveUnpackedFiles } from '../../plan/unfinished-restore.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { listBlockingRestores } from '../../unfinished/read-unfinished.ts';
import { patchPod } from '../blockers/blocker.ts';
import { Blockers, type BlockerOptions } from '../blockers/blockers.ts';
import { assertOnlyHelpersUse, patchClaim } from '../claims/claim-identity.ts';
import { keptDataWarning } from '../claims/new-volumes.ts';
import { activePodsUsing } from '../live/claim-facts.ts';
import { assertNodeResponds, withLostNodeAdvice } from '../live/lost-claims.ts';
import { hasUnsavedData } from '../plan/claim-state.ts';
import { ORIGINALS_ANNOTATION, originalsText } from '../plan/copy-record.ts';
import { isForCopy, type RestoreDecision } from '../plan/decide-restore.ts';
import { holdMemberStopped } from './held-member.ts';
import type { PreviousData } from './previous-data.ts';
import {
  recreateLostClaims,
  assertNotFilledMeanwhile,
  type StoppedMember,
} from './recreate-lost.ts';
import { helperFor, VolumeRefill } from './refill-volumes.ts';
import type { RestoredMember } from './restored-members.ts';
import { TerminatingClaimVolumes } from './terminating-claim-volumes.ts';

export interface DataReplacement extends BlockerOptions {
  readonly backup: ReadBackup;
  readonly decision: RestoreDecision;
  /** All members are in one namespace. */
  readonly members: readonly RestoredMember[];
  /** The names of the application's PVCs that stay as they are. */
  readonly kept?: readonly string[];
  /** How to handle the data that is replaced. If absent, only PVCs without data are written. */
  readonly previous?: PreviousData;
  /** The user has named the PVC, so it is replaced whoever its files belong to. */
  readonly isClaimNamed?: boolean;
  /** New volumes may be on nodes where their members cannot run. */
  readonly ignorePlacement?: boolean | undefined;
  /** Runs when all data is complete, before any member starts. */
  readonly beforeStart?: () => Promise<void>;
  readonly onData?: ((state: 'incomplete' | 'restored') => void) | undefined;
}

interface Run extends DataReplacement {
  readonly steps: readonly (StoppedMember & { readonly refill: VolumeRefill })[];
  readonly namespace: string;
  readonly blockers: Blockers;
  readonly gate: StopGate;
  /** Retains the volumes of Terminating PVCs. Undefined with `--discard-previous`. */
  readonly terminatingVolumes: TerminatingClaimVolumes | undefined;
  /** Annotates the stopped members and the blockers. */
  readonly note: (annotations: Record<string, string>) => Promise<void>;
  /** True while the application must not start. */
  isIncomplete: boolean;
  /** A run has left unpacked files, which the application must not find. */
  hasLeftovers: boolean;
}

/** Resolves with the restored PVCs when the application may start. */
export async function replaceData(
  cluster: OpenCluster,
  wanted: DataReplacement,
  work: OperationContext,
) {
  const { backup, decision, suspend, kept, isClaimNamed } = wanted;
  const { client } = cluster;
  const { members, namespace, template, claims } = await planReplacement(cluster, wanted, work);
  const hasLeftovers = await wasUnpacking(client, namespace, claims);
  // This Job has no pod. While it exists, no other restore takes the members over.
  const lease = { namespace, name: newJobName(), template, parallelism: 0 };
  const job = await createLeasedJob(client, lease, work);
  const placeholderSpec = () => Promise.resolve(template.spec);
  const gate = new StopGate(cluster, 'restore', work);
  const holder = { job: lease.name, backup: backup.name, gate, placeholderSpec };
  const annotations = { [RESTORE_RECORD]: JSON.stringify(wanted.previous?.record ?? {}) };
  const common = { cluster, backup, isClaimNamed, isCopy: isForCopy(decision) };
  const steps = members.map((target, index) => {
    const marks = {
      ...annotations,
      [PROTECTED_CLAIMS_ANNOTATION]: target.volumes.map(({ stored }) => nameOf(stored)).join(),
    };
    const own = { name: `${lease.name}-${index}`, owner: job.owner };
    const held =
      target.set &&
      holdMemberStopped(
        client,
        { namespace, name: target.member.name },
        { ...holder, annotations: marks },
      );
    const refill = new VolumeRefill({ ...common, target, job: own }, work);
    return { target, held, refill };
  });
  const intact = steps.flatMap(({ refill }) => refill.claims.map(nameOf));
  const scope = { namespace, claims, intact, kept, holder: lease.name, suspend, annotations };
  const blockers = new Blockers(
    client,
    { ...scope, gate, backup: backup.name, objects: backup.objects },
    work,
  );
  const run = {
    ...wanted,
    namespace,
    steps,
    blockers,
    gate,
    terminatingVolumes:
      wanted.previous && !wanted.previous.save
        ? undefined
        : new TerminatingClaimVolumes(
            client,
            members.flatMap(({ volumes }) => volumes),
            work,
          ),
    note: (marks: object) => annotateHeld(client, lease, marks),
    isIncomplete: members.some(({ unfinished }) => unfinished),
    hasLeftovers,
  };
  return await carryOut(cluster, { run, job }, work);
}

/** For a dry run: throws what `replaceData` would before it has changed anything. */
export async function checkReplacement(
  cluster: OpenCluster,
  wanted: Pick<DataReplacement, 'backup' | 'members' | 'suspend' | 'ignorePlacement'>,
  work: OperationContext,
): Promise<void> {
  const { backup, suspend } = wanted;
  const { members, namespace, claims } = await planReplacement(cluster, wanted, work);
  const intact = members.flatMap(({ volumes }) =>
    volumes.flatMap(({ stored, loss }) => (loss ? [] : nameOf(stored))),
  );
  const gate = new StopGate(cluster, 'restore', work);
  const scope = { namespace, claims, intact, suspend, gate, holder: 'dry-run' };
  await new Blockers(
    cluster.client,
    { ...scope, backup: backup.name, objects: backup.objects },
    work,
  ).check();
}

async function planReplacement(
  { client }: OpenCluster,
  wanted: Pick<DataReplacement, 'backup' | 'members' | 'ignorePlacement'>,
  work: OperationContext,
) {
  const members = wanted.members.map((member) =>
    wanted.ignorePlacement ? placedAnywhere(member) : member,
  );
  for (const { member } of members) await assertNodeResponds(client, member.pod, work);
  const request = helperFor(members[0]!, wanted.backup);
  const template = await planHelper(client, request, work);
  const claims = members.flatMap(({ volumes }) => volumes.map(({ stored }) => nameOf(stored)));
  return { members, namespace: request.namespace, template, claims };
}

/** The helper of a member that keeps a volume has to run where that volume is. */
const placedAnywhere = (restored: RestoredMember): RestoredMember =>
  !restored.surplus && restored.volumes.every(({ loss }) => loss)
    ? { ...restored, member: withoutPlacement(restored.member) }
    : restored;

async function carryOut(
  cluster: OpenCluster,
  { run, job }: { run: Run; job: LeasedJob },
  work: OperationContext,
) {
  const { steps } = run;
  try {
    await stopApplication(cluster, run, work);
    return await writeData(cluster, run, work);
  } catch (error) {
    // Retains the volume of any PVC that was deleted meanwhile, because only the stopped pod and
    // the helper pod still keep that PVC in existence.
    await run.terminatingVolumes
      ?.keep()
      .catch(
        (cause: unknown) =>
          errorMessage(cause) !== errorMessage(error) && work.warn(errorMessage(cause)),
      );
    throw error;
  } finally {
    await Promise.all(steps.map(({ refill }) => refill.close()));
    await startApplication(run, job, work);
  }
}

async function stopApplication(
  cluster: OpenCluster,
  { steps, blockers, gate, members, namespace, terminatingVolumes }: Run,
  work: OperationContext,
) {
  const refills = steps.map(({ refill }) => refill);
  await blockers.check();
  await transferAll(refills, (refill) => refill.prepare()).catch(withLostNodeAdvice);
  const claims = members.flatMap(({ volumes }) => volumes.map(({ stored }) => nameOf(stored)));
  await blockers.raise(claims);
  await terminatingVolumes?.keep();
  const users = activePodsUsing(claims, await listPods(cluster.client, namespace));
  await gate.stop(users, () =>
    allOrFirstError(steps.flatMap(({ held }) => held?.stop(work) ?? [])),
  );
  await blockers.stopUsers();
  for (const step of steps) await assertNotFilledMeanwhile(cluster, { ...step, blockers });
  await transferAll(refills, (refill) => refill.check());
}

async function writeData(cluster: OpenCluster, run: Run, work: OperationContext) {
  const { backup, steps, blockers } = run;
  const { client } = cluster;
  const refills = steps.map(({ refill }) => refill);
  const claims = refills.flatMap((refill) => refill.claims);
  const checkClaims = () => assertOnlyHelpersUse(client, { claims, blockers });
  await checkClaims();
  const reason = await storePrevious(client, run);
  await run.note({ [UNPACKING_ANNOTATION]: 'true' });
  run.hasLeftovers = false;
  await stageAll(run, checkClaims, work);
  run.isIncomplete = true;
  run.onData?.('incomplete');
  for (const { held } of steps) await held?.fill(backup.name);
  await run.note({ [FILLED_FROM_ANNOTATION]: backup.name });
  if (reason) await replaceAll(cluster, { backup, refills, reason }, work);
  await Promise.all(refills.map((refill) => refill.close()));
  const recreated = await recreateLostClaims(cluster, run, work);
  const kept = recreated.filter(hasKeptData);
  if (kept[0] && run.previous) {
    const message = `PVC ${keyOf(kept[0])} has got its own volume back, whose data has not been replaced yet`;
    throw new OrdinalError('ORD_RESTORE_IN_PLACE', message, {
      action: 'run the same command again',
    });
  }
  for (const claim of kept) work.warn(...keptDataWarning(claim));
  if (reason) await deleteSurplus(client, run, reason);
  await run.beforeStart?.();
  const all = [...claims, ...recreated];
  await assertOnlyHelpersUse(client, { claims: all, blockers });
  for (const claim of all) {
    const marks = kept.includes(claim) ? {} : marksOfData(claim, run);
    const annotations = { ...marks, [RESTORING_ANNOTATION]: null, [UNEXAMINED]: null };
    await patchClaim(client, claim, { annotations });
  }
  run.isIncomplete = false;
  run.onData?.('restored');
  return all;
}

function marksOfData(claim: PersistentVolumeClaim, { backup, decision }: Run) {
  const originals = decision.originals.get(keyOf(claim)) ?? [];
  return {
    ...restoredMarks(backup.name, uidOf(claim)),
    [ORIGINALS_ANNOTATION]: originalsText(originals),
  };
}

/**
 * Stores the data that is about to be replaced. Returns the reason why the existing PVCs may then
 * be overwritten, or undefined if they must not be.
 */
async function storePrevious(
  client: Client,
  { previous, members, steps }: Run,
): Promise<LossReason | undefined> {
  const refills = steps.map(({ refill }) => refill);
  const claims = refills.flatMap((refill) => refill.mounted);
  assert(!!previous || claims.length === 0, 'only a restore in place writes to existing PVCs');
  if (!previous) return undefined;
  const runs = (pod?: Pod) =>
    pod?.status?.phase === 'Running' && !isTerminating(pod) && !isTemporaryObject(pod);
  const isUnsaved = (restored: RestoredMember) =>
    restored.surplus
      ? runs(restored.member.pod) ||
        restored.surplus.some(
          (claim) =>
            claims.includes(claim) && !(REPLACED_DATA in (claim.metadata.annotations ?? {})),
        )
      : hasUnsavedData(restored, runs(restored.member.pod));
  if (!members.some(isUnsaved)) return { is: 'own-copy', of: 'an interrupted restore' };
  const at = await previous.save?.(refills);
  for (const claim of claims)
    await patchClaim(client, claim, { annotations: { [REPLACED_DATA]: at ?? '' } });
  return at === undefined ? { is: 'asked', by: '--discard-previous' } : { is: 'stored', at };
}

async function deleteSurplus(client: Client, { members }: Run, reason: LossReason) {
  for (const claim of members.flatMap(({ surplus = [] }) => surplus))
    await deleteClaim(client, claim, { reason: emptinessIfUnbound(claim) ?? reason });
}

async function wasUnpacking(client: Client, namespace: string, claims: readonly string[]) {
  const pods = (await listBlockingRestores(client, namespace)).flatMap((restore) => restore.pods);
  return pods.some(
    (pod) =>
      mayHaveUnpackedFiles(pod) && claimsOfBlocker(pod).some((claim) => claims.includes(claim)),
  );
}

async function annotateHeld(
  client: Client,
  job: { namespace: string; name: string },
  annotations: object,
) {
  for (const pod of await listPods(client, job.namespace)) {
    if (pod.metadata.annotations?.[RESTORED_BY_ANNOTATION] === job.name)
      await patchPod(client, pod, { annotations });
  }
}

async function startApplication(
  { isIncomplete, hasLeftovers, members, steps, blockers, namespace }: Run,
  job: LeasedJob,
  work: OperationContext,
) {
  const names = members.map(({ member }) => member.name).join(', ');
  // In a refresh, the user's -n names the original.
  const why = quotedCommand('ordinal', 'why', '-n', namespace);
  if (isIncomplete)
    work.warn(
      `the data of ${names} is incomplete; it stays down until this command succeeds, or until you return to the replaced data as ${why} shows`,
    );
  else if (hasLeftovers)
    work.warn(
      `a restore has left unpacked files beside the data of ${names}; it stays down until this command succeeds, or until you call it off as ${why} shows`,
    );
  try {
    if (isIncomplete || hasLeftovers) await blockers.report();
    else {
      // Blockers are removed before the members are released. kube-scheduler may take five minutes
      // to retry a new pod that a blocker has kept pending.
      const [removal] = await Promise.allSettled([blockers.release()]);
      await allOrFirstError(steps.flatMap(({ held }) => held?.release() ?? []));
      if (removal.status === 'rejected') throw removal.reason;
    }
  } finally {
    await job.remove();
  }
}

/**
 * Unpacks the new data beside the old in every volume that has room for both, before any old data
 * is deleted.
 */
async function stageAll(
  run: Run,
  check: () => Promise<void>,
  work: OperationContext,
): Promise<void> {
  const refills = run.steps.map(({ refill }) => refill);
  try {
    await transferAll(refills, (refill) => refill.stage());
    await check();
    work.signal.throwIfAborted();
  } catch (error) {
    const results = await Promise.allSettled(refills.map((refill) => refill.unstage()));
    run.hasLeftovers = results.some(({ status }) => status === 'rejected');
    throw error;
  }
}

async function replaceAll(
  { client }: OpenCluster,
  {
    backup,
    refills,
    reason,
  }: { backup: ReadBackup; refills: readonly VolumeRefill[]; reason: LossReason },
  work: OperationContext,
): Promise<void> {
  const explain = () =>
    work.warn('the old data is already being replaced, so the restore continues');
  work.signal.addEventListener('abort', explain);
  try {
    // Also remove any pending request to replace the member. It is outdated now, and would delete
    // the restored data.
    const annotations = {
      [INCOMPLETE_RESTORE_ANNOTATION]: backup.name,
      [RESTORED_FROM]: null,
      [REPLACE_VOLUME_ANNOTATION]: null,
    };
    for (const claim of refills.flatMap(({ claims }) => claims)) {
      await patchClaim(client, claim, { annotations });
    }
    await transferAll(refills, (refill) => refill.replace(reason));
  } finally {
    work.signal.removeEventListener('abort', explain);
  }
}
