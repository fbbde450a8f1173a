// Creates PVCs and fills them. Until its data is complete a PVC belongs to the Job that fills it,
// and is deleted with that Job if the command is killed.
import type { PersistentVolumeClaim } from '../../api/generated/types.ts';
import { keyOf, nameOf, namespaceOf, uidOf, type KubernetesObject } from '../../api/meta/object.ts';
import { ignoring, isAlreadyExists, isConflict, isNotFound } from '../../api/meta/status-error.ts';
import { persistentVolumeClaims } from '../../api/resources.ts';
import { OrdinalError } from '../../base/errors.ts';
import type { Client } from '../../client/client.ts';
import type { OpenCluster } from '../../client/open-cluster.ts';
import { untilSeen } from '../../client/until-seen.ts';
import { createHelper, mountAll, mountPathOf, type Helper } from '../../volume-copy/helper-job.ts';
import type { HelperRequest } from '../../volume-copy/helper-job.ts';
import { withoutPlacement } from '../../volume-copy/plan/placement.ts';
import { checkTools, emptyVolume, writeArchive } from '../../volume-copy/volume-archive.ts';
import { timeoutOf, type Work } from '../../volume-copy/work.ts';
import { transferAll } from '../all-or-first-error.ts';
import { ownerOfArchive } from './archive-owner.ts';
import type { VolumeFiles } from '../format/backup-format.ts';
import { claimUsers, dataKindOf, mountsOf, type ClaimUser } from '../objects/claim-users.ts';
import { RESTORED_FROM, RESTORED_UID, RESTORING } from '../../api/ordinal/restore-marks.ts';
import { listPods } from '../objects/list-pods.ts';
import type { ReadBackup } from '../format/read-backup.ts';
import { bindableSpec } from './restore-class.ts';

/** Another command may be filling a large volume. */
const FILLING_MS_MAX = 24 * 3600 * 1000;

const NOT_WRITTEN_AGAIN =
  'no data was written to these PVCs, which were restored from this backup before and may have ' +
  'changed since';
const TO_REPLACE = 'To replace their data, use --in-place.';

export interface NamespaceRestore {
  readonly claims: readonly PersistentVolumeClaim[];
  /** With their new names, also those that an operator will create. */
  readonly objects: readonly KubernetesObject[];
  readonly backup: ReadBackup;
  readonly volumes: ReadonlyMap<PersistentVolumeClaim, VolumeFiles>;
  readonly ignorePlacement: boolean;
  /**
   * The PVCs that are not in `filled` belong to members that are kept stopped. Their set creates
   * them again as soon as they are missing, so one that exists is replaced, unless this throws.
   */
  readonly beforeDisplacing?: (existing: PersistentVolumeClaim) => Promise<void>;
  /** Receives each PVC as soon as its data is complete. */
  readonly filled: Set<PersistentVolumeClaim>;
  /** Receives the error of each PVC whose data could not be written. */
  readonly failed: Map<PersistentVolumeClaim, unknown>;
}

interface Filling extends ClaimUser {
  /** Those of its PVCs that do not exist yet. */
  readonly missing: readonly PersistentVolumeClaim[];
}

/** Restores the PVCs of one namespace. Those that are already complete are left alone. */
export async function restoreClaims(
  cluster: OpenCluster,
  restore: NamespaceRestore,
  work: Work,
): Promise<void> {
  const { claims, objects, ignorePlacement, filled } = restore;
  const missing = new Set<PersistentVolumeClaim>();
  for (const claim of claims.filter((one) => !filled.has(one))) {
    if (restore.beforeDisplacing || !(await isComplete(cluster, claim, work))) missing.add(claim);
  }
  const earlier = claims.filter((claim) => !missing.has(claim) && !filled.has(claim)).map(keyOf);
  if (earlier.length > 0) work.warn(`${NOT_WRITTEN_AGAIN}: ${earlier.join(', ')}. ${TO_REPLACE}`);
  const pods = await listPods(cluster.client, namespaceOf(claims[0] ?? {}));
  const fillings = claimUsers(claims, { objects, pods }).map((user) => ({
    ...user,
    member: ignorePlacement ? withoutPlacement(user.member) : user.member,
    missing: user.claims.filter((claim) => missing.has(claim)),
  }));
  const isMissing = (filling: Filling) => filling.missing.length > 0;
  // The helpers of all members run at once, so that they repel each other as the members will. A
  // member that an earlier run has restored gets one too, unless its own pod exists.
  const active = fillings.filter((one) => one.isActive && (isMissing(one) || !one.member.pod));
  if (active.some(isMissing)) await fillTogether(cluster, { ...restore, fillings: active }, work);
  for (const filling of fillings.filter((one) => !one.isActive && isMissing(one))) {
    await fillTogether(cluster, { ...restore, fillings: [filling] }, work);
  }
}

async function fillTogether(
  cluster: OpenCluster,
  restore: NamespaceRestore & { readonly fillings: readonly Filling[] },
  work: Work,
): Promise<void> {
  const { fillings } = restore;
  const helpers = new Map<Filling, Helper>();
  try {
    for (const filling of fillings) {
      const count = fillings.length - helpers.size;
      const helper = await createHelper(cluster, { ...requestFor(filling, restore), count }, work);
      helpers.set(filling, helper);
      for (const claim of filling.missing)
        await createClaim(cluster, { ...restore, claim, helper }, work);
    }
    await startAll([...helpers].toSorted(([a], [b]) => a.missing.length - b.missing.length));
    for (const helper of helpers.values()) await helper.dropMemberLabels();
    await transferAll([...helpers], ([filling, helper]) =>
      fill(cluster, { ...restore, filling, helper }, work),
    );
  } catch (error) {
    throw withAdvice(error);
  } finally {
    await Promise.all([...helpers.values()].map((helper) => helper.remove()));
  }
}

/** Helpers whose volumes exist have no choice of node, so they go first. */
async function startAll(helpers: readonly [Filling, Helper][]): Promise<void> {
  const hasVolume = ([{ missing, claims }]: [Filling, Helper]) => missing.length < claims.length;
  for (const batch of [helpers.filter(hasVolume), helpers.filter((one) => !hasVolume(one))]) {
    await Promise.all(batch.map(([, helper]) => helper.start()));
  }
}

function requestFor(
  { member, claims, missing, isActive }: Filling,
  { backup, volumes }: NamespaceRestore,
): HelperRequest {
  const complete = claims.filter((claim) => !missing.includes(claim));
  const [volume] = claims.flatMap((claim) => volumes.get(claim) ?? []);
  const fsGroup = member.template.spec?.securityContext?.fsGroup;
  return {
    namespace: namespaceOf(claims[0] ?? {}),
    member,
    // The pod affinity of a member that will not run may be impossible to satisfy.
    placement: isActive ? 'as-member' : 'near-member',
    volumes: [
      ...mountAll(mountsOf(missing), { readOnly: false }),
      ...complete.map((claim, index) => ({ name: `complete-${index}`, claim: nameOf(claim) })),
    ],
    findUser: async () =>
      volume && (await ownerOfArchive(backup.data(volume), { ...volume, fsGroup })),
  };
}

async function createClaim(
  { client }: OpenCluster,
  restore: NamespaceRestore & { readonly claim: PersistentVolumeClaim; readonly helper: Helper },
  work: Work,
): Promise<void> {
  const { claim, helper, backup, beforeDisplacing } = restore;
  const { namespace = '', name = '', labels, annotations } = claim.metadata;
  const wanted = {
    ...claim,
    metadata: {
      namespace,
      name,
      ...(labels ? { labels } : {}),
      annotations: { ...annotations, [RESTORED_FROM]: backup.name, [RESTORING]: backup.name },
      ownerReferences: [helper.owner],
    },
    spec: await bindableSpec(client, claim, work),
  };
  const api = client.resource(persistentVolumeClaims);
  if (!beforeDisplacing) return void (await api.create(wanted));
  const isReplaced = (error: unknown) => isNotFound(error) || isConflict(error);
  const displace = async () => {
    const existing = await api.get({ namespace, name }).catch(ignoring(isNotFound));
    if (existing) {
      await beforeDisplacing(existing);
      const preconditions = { uid: uidOf(existing) };
      await api.delete({ namespace, name }, { preconditions }).catch(ignoring(isReplaced));
    }
    return await api.create(wanted).catch(ignoring(isAlreadyExists));
  };
  const waiting = { signal: work.signal, timeoutMs: timeoutOf(work), isEager: true };
  await untilSeen(displace, { ...waiting, what: `PVC ${keyOf(claim)} can be created` });
}

async function fill(
  { client }: OpenCluster,
  restore: NamespaceRestore & { readonly filling: Filling; readonly helper: Helper },
  work: Work,
): Promise<void> {
  const { filling, helper, backup, volumes } = restore;
  const tools = await checkTools(helper, filling.missing.map(dataKindOf));
  for (const [index, claim] of filling.missing.entries()) {
    const volume = volumes.get(claim)!;
    const mounted = { ...volume, claim: keyOf(claim), path: mountPathOf(index), tools };
    try {
      if (volume.kind === 'raw') await emptyVolume(helper, mounted);
      await writeArchive(helper, { ...mounted, data: backup.data(volume) }, work);
      await detachFromJob(client, claim);
    } catch (error) {
      restore.failed.set(claim, error);
      throw error;
    }
    restore.filled.add(claim);
  }
}

async function detachFromJob(client: Client, claim: PersistentVolumeClaim): Promise<void> {
  const name = { namespace: namespaceOf(claim), name: nameOf(claim) };
  const annotations = {
    [RESTORED_UID]: uidOf(await client.resource(persistentVolumeClaims).get(name)),
  };
  const patch = {
    type: 'merge',
    body: { metadata: { ownerReferences: null, annotations } },
  } as const;
  const kept = await client.resource(persistentVolumeClaims).patch(name, patch);
  if (kept.metadata.deletionTimestamp === undefined) return;
  throw new OrdinalError('ORD_RESTORE', `PVC ${keyOf(claim)} was deleted while it was restored`);
}

function withAdvice(error: unknown): unknown {
  const isOfPlacement =
    error instanceof OrdinalError &&
    /cannot be scheduled|(Priority|Runtime)Class/.test(error.message);
  if (!isOfPlacement) return error;
  const action =
    'the member could not run here either; to restore its data anyway, use --ignore-placement';
  return new OrdinalError(error.code, error.message, { action, cause: error });
}

/** False if the PVC does not exist. One that another command is filling is waited for. */
async function isComplete(
  { client }: OpenCluster,
  claim: PersistentVolumeClaim,
  { signal, warn, timeoutMs = FILLING_MS_MAX }: Work,
): Promise<boolean> {
  const name = { namespace: namespaceOf(claim), name: nameOf(claim) };
  let isReported = false;
  const look = async () => {
    const found = await client
      .resource(persistentVolumeClaims)
      .get(name)
      .catch(ignoring(isNotFound));
    if (!found) return false;
    const { ownerReferences = [], deletionTimestamp } = found.metadata;
    const isOfJob = ownerReferences.some(({ kind }) => kind === 'Job');
    if (!isOfJob && deletionTimestamp === undefined) return true;
    if (!isReported) warn(`waiting for PVC ${keyOf(claim)}, which is being filled or deleted`);
    isReported = true;
    return undefined;
  };
  const what = `PVC ${keyOf(claim)} is complete or deleted`;
  return await untilSeen(look, { signal, timeoutMs, what });
}
