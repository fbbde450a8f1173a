// Gives members of a running set the data of a backup. The backup, the helper pods and their image
// are checked before any member is stopped. Once data has been deleted, the members stay down until
// a run has succeeded.
import type { PersistentVolumeClaim } from '../../api/generated/types.ts';
import { nameOf, namespaceOf, uidOf } from '../../api/meta/object.ts';
import { ignoring, isConflict, isNotFound } from '../../api/meta/status-error.ts';
import { persistentVolumeClaims } from '../../api/resources.ts';
import { REPLACE } from '../../api/storage/lost-volume.ts';
import type { OpenCluster } from '../../client/open-cluster.ts';
import { untilSeen } from '../../client/until-seen.ts';
import { planHelper } from '../../volume-copy/helper-job.ts';
import { createLeasedJob, newJobName } from '../../volume-copy/leased-job.ts';
import { timeoutOf, type Work } from '../../volume-copy/work.ts';
import { allOrFirstError, transferAll } from '../all-or-first-error.ts';
import { heldMember, type HeldMember } from './held-member.ts';
import {
  INCOMPLETE,
  RESTORED_FROM,
  restoredMarks,
  RESTORING,
} from '../../api/ordinal/restore-marks.ts';
import { refuseSilentNode } from './lost-claims.ts';
import type { ReadBackup } from '../format/read-backup.ts';
import { helperFor, Refill } from './refill-volumes.ts';
import { restoreClaims } from './restore-claims.ts';
import type { RestoredMember } from './restored-members.ts';
import { refuseUsedClaim } from './unused-claims.ts';

export interface Replacement {
  readonly backup: ReadBackup;
  /** Of one namespace. */
  readonly members: readonly RestoredMember[];
  /** Runs when all have stopped, unless an earlier run has already changed their data. */
  readonly beforeChange?: ((refills: readonly Refill[]) => Promise<void>) | undefined;
  /** Runs when all data is complete, before any member starts. */
  readonly beforeStart?: () => Promise<void>;
}

interface Step {
  readonly target: RestoredMember;
  readonly held: HeldMember;
  readonly refill: Refill;
}

/** Resolves when the members may start. */
export async function replaceData(cluster: OpenCluster, wanted: Replacement, work: Work) {
  const { backup, members } = wanted;
  const { client } = cluster;
  for (const { member } of members) await refuseSilentNode(client, member.pod);
  const request = helperFor(members[0]!, backup);
  const { namespace } = request;
  const template = await planHelper(client, request, work);
  // This Job has no pod. While it exists, no other restore takes the members over.
  const lease = { namespace, name: newJobName(), template, parallelism: 0 };
  const job = await createLeasedJob(client, lease, work);
  const holder = { job: lease.name, placeholderSpec: () => Promise.resolve(template.spec) };
  const steps = members.map((target, index) => {
    const own = { name: `${lease.name}-${index}`, owner: job.owner };
    const refill = new Refill({ cluster, backup, target, job: own }, work);
    return {
      target,
      refill,
      held: heldMember(client, { namespace, name: target.member.name }, holder),
    };
  });
  const refills = steps.map(({ refill }) => refill);
  let isIncomplete = members.some(({ unfinished }) => unfinished);
  try {
    await transferAll(refills, (refill) => refill.prepare());
    await allOrFirstError(steps.map(({ held }) => held.stop(work)));
    for (const step of steps) await refuseFilledMeanwhile(cluster, step);
    await transferAll(refills, (refill) => refill.check());
    if (!isIncomplete) await wanted.beforeChange?.(refills);
    await stageAll(refills, work);
    isIncomplete = true;
    for (const { held } of steps) await held.fill(backup.name);
    await replaceAll(cluster, { backup, refills }, work);
    await Promise.all(refills.map((refill) => refill.close()));
    await recreateLost(cluster, { backup, steps }, work);
    await wanted.beforeStart?.();
    for (const claim of refills.flatMap(({ claims }) => claims)) {
      await annotate(cluster, [{ claims: [claim] }], restoredMarks(backup.name, uidOf(claim)));
    }
    isIncomplete = false;
  } finally {
    await Promise.all(refills.map((refill) => refill.close()));
    const names = members.map(({ member }) => member.name).join(', ');
    if (isIncomplete)
      work.warn(`the data of ${names} is incomplete; it stays down until this command succeeds`);
    const releasing = isIncomplete ? [] : steps.map(({ held }) => held.release());
    await Promise.allSettled(releasing);
    await job.remove();
    await Promise.all(releasing);
  }
}

const historyOf = ({ target, held }: Step) => ({ first: target.member.pod, stopped: held.stopped });

/** A member whose PVC was missing or empty may have started before it was stopped. */
async function refuseFilledMeanwhile({ client }: OpenCluster, step: Step): Promise<void> {
  for (const { stored } of step.target.volumes.filter(({ loss }) => loss === 'empty')) {
    const name = { namespace: namespaceOf(stored), name: nameOf(stored) };
    const claim = await client
      .resource(persistentVolumeClaims)
      .get(name)
      .catch(ignoring(isNotFound));
    if (claim) await refuseUsedClaim(client, claim, historyOf(step));
  }
}

/** No volume loses its data before all that have room for it are staged. */
async function stageAll(refills: readonly Refill[], work: Work): Promise<void> {
  try {
    await transferAll(refills, (refill) => refill.stage());
    work.signal.throwIfAborted();
  } catch (error) {
    await Promise.all(refills.map((refill) => refill.unstage()));
    throw error;
  }
}

async function replaceAll(
  cluster: OpenCluster,
  { backup, refills }: { backup: ReadBackup; refills: readonly Refill[] },
  work: Work,
): Promise<void> {
  const explain = () =>
    work.warn('the old data is already being replaced, so the restore continues');
  work.signal.addEventListener('abort', explain);
  try {
    // A request to replace the member is outdated now, and would delete the restored data.
    const marks = { [INCOMPLETE]: backup.name, [RESTORED_FROM]: null, [REPLACE]: null };
    await annotate(cluster, refills, marks);
    await transferAll(refills, (refill) => refill.replace());
  } finally {
    work.signal.removeEventListener('abort', explain);
  }
}

async function annotate(
  { client }: OpenCluster,
  groups: readonly { readonly claims: readonly PersistentVolumeClaim[] }[],
  annotations: Readonly<Record<string, string | null>>,
): Promise<void> {
  const patch = { type: 'merge', body: { metadata: { annotations } } } as const;
  for (const claim of groups.flatMap(({ claims }) => claims)) {
    const name = { namespace: namespaceOf(claim), name: nameOf(claim) };
    await client.resource(persistentVolumeClaims).patch(name, patch);
  }
}

/** Replaces the PVCs that have no usable volume with new ones, where their members can run. */
async function recreateLost(
  cluster: OpenCluster,
  { backup, steps }: { backup: ReadBackup; steps: readonly Step[] },
  work: Work,
): Promise<void> {
  const affected = steps.filter(({ target }) => target.volumes.some(({ loss }) => loss));
  if (affected.length === 0) return;
  await allOrFirstError(affected.map((step) => deleteLost(cluster, { ...step, backup }, work)));
  const all = affected.flatMap(({ target }) => target.volumes);
  const restore = {
    backup,
    claims: all.map(({ stored }) => stored),
    objects: [...new Set(affected.map(({ target }) => target.set))],
    volumes: new Map(all.map(({ stored, files }) => [stored, files])),
    filled: new Set(all.filter(({ loss }) => !loss).map(({ stored }) => stored)),
    failed: new Map(),
    ignorePlacement: false,
    async beforeDisplacing(claim: PersistentVolumeClaim) {
      const isOwner = ({ target }: Step) =>
        target.volumes.some(({ stored }) => nameOf(stored) === nameOf(claim));
      for (const step of affected.filter(isOwner)) {
        await refuseUsedClaim(cluster.client, claim, historyOf(step));
      }
    },
  };
  await restoreClaims(cluster, restore, work);
  await annotate(cluster, [restore], { [RESTORING]: null });
}

async function deleteLost(
  { client }: OpenCluster,
  { target, held, backup }: Step & { readonly backup: ReadBackup },
  work: Work,
): Promise<void> {
  const isReplaced = (error: unknown) => isNotFound(error) || isConflict(error);
  for (const claim of target.volumes.flatMap(({ loss, live }) => (loss && live) || [])) {
    const name = { namespace: namespaceOf(claim), name: nameOf(claim) };
    const deletion = { preconditions: { uid: uidOf(claim) } };
    await client
      .resource(persistentVolumeClaims)
      .delete(name, deletion)
      .catch(ignoring(isReplaced));
  }
  // A pod with a node keeps its PVCs from being deleted. It gives way to one that has no node.
  const hasNoNode = async () => {
    if (!(await held.stop(work)).spec?.nodeName) return true;
    await held.release();
    await held.stop(work);
    await held.fill(backup.name);
    return undefined;
  };
  const what = `the lost PVCs of ${target.member.name} are no longer in use`;
  await untilSeen(hasNoNode, { what, signal: work.signal, timeoutMs: timeoutOf(work) });
}
