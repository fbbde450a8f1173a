// Takes snapshots of PVCs. All are requested before any is waited for: on a cloud a snapshot is cut
// at once, but becomes ready only after its upload. Only a primary waits, for its replicas' cut.
import type {
  LabelSelector,
  ObjectMeta,
  OwnerReference,
  PersistentVolumeClaim,
} from '../../../../core/api/generated/types.ts';
import {
  keyOf,
  namespacedName,
  nameOf,
  namespaceOf,
  uidOf,
} from '../../../../core/api/meta/object.ts';
import { compareQuantities, parseQuantity } from '../../../../core/api/meta/quantity.ts';
import {
  ignoring,
  isForbidden,
  isNotFoundOrForbidden,
  isNotFound,
} from '../../../../core/api/meta/status-error.ts';
import {
  GROUP_SNAPSHOT_GROUP,
  volumeGroupSnapshots,
  type VolumeGroupSnapshot,
} from '../../../../core/api/snapshot/group-snapshot-resources.ts';
import {
  SNAPSHOT_GROUP,
  volumeSnapshots,
  type VolumeSnapshot,
} from '../../../../core/api/snapshot/snapshot-resources.ts';
import {
  LOCAL_PROVISIONER,
  OMIT_UNCHANGED_SINCE,
  withOmissionAnnotation,
} from '../../../../core/api/storage/volume-disk.ts';
import { monotonicMs, systemClock } from '../../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import { pollUntilDefined } from '../../../../core/client/poll.ts';
import { newJobName } from '../../../../core/volume-copy/leased-job.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { replicatesFrom, type ReplicaClaims } from '../plan/primaries-last.ts';
import { setContentPolicyDelete } from './retained-copies.ts';
import { claimProvisionerOf, snapshotClasses, type SnapshotClass } from './snapshot-classes.ts';

/** Snapshots of large volumes take their time. */
const SNAPSHOT_MS_MAX = 24 * 3600 * 1000;
/**
 * How long an error must persist to count as permanent, because another driver's controller may
 * briefly set one.
 */
const FINAL_ERROR_MS = 5000;
/**
 * Matches the configuration errors that the snapshot controller reports before it calls any driver.
 */
const MISCONFIGURED = /snapshot ?class|CSI PersistentVolumeSource/i;
/**
 * How long a snapshot may stay without a status before the cluster is assumed to have no snapshot
 * controller. A controller normally responds within seconds.
 */
const NO_STATUS_MS = 60_000;

/**
 * Either the PVCs of one set, whose snapshots should be taken at the same moment, or a single PVC.
 */
export interface ClaimGroup {
  /** Selects the PVCs; absent for a single PVC. */
  readonly selector?: LabelSelector;
  readonly claims: readonly PersistentVolumeClaim[];
}

export interface ClaimSnapshot {
  readonly claim: PersistentVolumeClaim;
  readonly snapshot: VolumeSnapshot;
  /** An ID that is equal for snapshots that were taken at one moment. */
  readonly moment: string;
}

export interface SnapshotPlan {
  readonly groups: readonly (ClaimGroup & { readonly groupClass: SnapshotClass | undefined })[];
  readonly classes: ReadonlyMap<PersistentVolumeClaim, SnapshotClass>;
}

/** Creates nothing. Throws OrdinalError `ORD_SNAPSHOT` for a PVC that cannot have snapshots. */
export async function planSnapshots(
  client: Client,
  groups: readonly ClaimGroup[],
): Promise<SnapshotPlan> {
  const known = snapshotClasses(client);
  const classes = new Map<PersistentVolumeClaim, SnapshotClass>();
  for (const claim of groups.flatMap(({ claims }) => claims)) {
    const found = await known.ofClaim(claim);
    if (typeof found === 'string') throw snapshotError(claim, found);
    classes.set(claim, found);
  }
  const withClass = async (group: ClaimGroup) => ({
    ...group,
    groupClass: group.selector && (await known.ofGroup(group.claims)),
  });
  return { groups: await Promise.all(groups.map(withClass)), classes };
}

/** Receives PVCs that could not be read. If it throws, the whole backup fails. */
export type OnFailure = (claims: readonly PersistentVolumeClaim[], error: unknown) => void;

export interface SnapshotRequest {
  readonly plan: SnapshotPlan;
  /** The plan must have the groups of replicas before those of their primaries. */
  readonly replicas?: ReplicaClaims;
  readonly owner: OwnerReference;
  /** See `OMIT_UNCHANGED_SINCE`. */
  readonly omitsUnchangedSince: number | undefined;
  /** Called with OrdinalError `ORD_SNAPSHOT`. */
  readonly onFailure: OnFailure;
  /** Called when all have been requested. */
  readonly onRequested?: () => void;
  /** Called when all snapshots have been cut, which may be long before they are ready to use. */
  readonly onCut?: (() => Promise<void>) | undefined;
}

/**
 * Takes the snapshots, with `request.owner` as their owner. Resolves when each of them is ready or
 * has failed.
 */
export async function takeSnapshots(
  client: Client,
  request: SnapshotRequest,
  work: OperationContext,
): Promise<ClaimSnapshot[]> {
  const { onFailure, onCut } = request;
  const created: AnySnapshot[] = [];
  const { takeOne, takeGroup } = snapshotCreator(client, { ...request, created });
  const inTurn = async <T>(all: Requested[], step: (one: Requested) => Promise<T | T[]>) => {
    const results: (T | T[])[] = [];
    for (const one of all) results.push(await step(one).catch(failing(one.claims)));
    return results.flat() as T[];
  };
  const failing = (claims: readonly PersistentVolumeClaim[]) => (error: unknown) => {
    onFailure(claims, error);
    return [];
  };
  const untilCut = (one: Requested) =>
    awaitSnapshot(client, { ...one, isCutEnough: true }, work).then(() => one);
  const membersOf = async (one: Requested): Promise<Requested[]> => {
    if (!isGroup(one.snapshot)) return [one];
    await awaitSnapshot(client, one, work);
    const members = await snapshotsOfGroup(client, one.snapshot);
    created.push(...members);
    const ofClaim = async (claim: PersistentVolumeClaim) => {
      const isOfClaim = ({ spec }: VolumeSnapshot) =>
        spec.source.persistentVolumeClaimName === nameOf(claim);
      const snapshot = members.find(isOfClaim);
      if (snapshot) return { ...one, claims: [claim], snapshot };
      // A snapshot of its own would be cut after the application has been unlocked.
      if (onCut) throw snapshotError(claim, `group ${keyOf(one.snapshot)} does not have it`);
      return await takeOne(claim);
    };
    return await Promise.all(one.claims.map(ofClaim));
  };
  const untilReady = async (one: Requested): Promise<ClaimSnapshot> => {
    const snapshot = (await awaitSnapshot(client, one, work)) as VolumeSnapshot;
    return { claim: one.claims[0]!, snapshot, moment: one.moment };
  };
  try {
    let taken = await requestAll(request, {
      take: (group) => takeGroup(group).catch(failing(group.claims)),
      untilCut: (some) => inTurn(some, untilCut),
    });
    request.onRequested?.();
    if (onCut) {
      taken = await inTurn(taken, untilCut);
      await onCut();
    }
    return await inTurn(await inTurn(taken, membersOf), untilReady);
  } finally {
    await Promise.all(created.map((snapshot) => setContentPolicyDelete(client, snapshot)));
  }
}

/** Both steps leave out what has failed, so a replica's failure does not cost the primary. */
async function requestAll(
  { plan, replicas = new Map() }: SnapshotRequest,
  steps: {
    take: (group: SnapshotPlan['groups'][number]) => Promise<Requested[]>;
    untilCut: (some: Requested[]) => Promise<Requested[]>;
  },
): Promise<Requested[]> {
  const follows = (one: Pick<ClaimGroup, 'claims'>, other: ClaimGroup) =>
    replicatesFrom(one.claims, other.claims, replicas);
  let taken: Requested[] = [];
  for (let rest = plan.groups; rest.length > 0;) {
    const waiting = rest.filter(
      (group, index) =>
        group.claims.some((claim) => replicas.has(claim)) &&
        rest.slice(0, index).some((earlier) => follows(earlier, group)),
    );
    const due = rest.filter((group) => !waiting.includes(group));
    const requested = (await Promise.all(due.map(steps.take))).flat();
    const awaited = requested.filter((one) => waiting.some((group) => follows(one, group)));
    const others = requested.filter((one) => !awaited.includes(one));
    taken = [...taken, ...others, ...(await steps.untilCut(awaited))];
    rest = waiting;
  }
  return taken;
}

type AnySnapshot = VolumeSnapshot | VolumeGroupSnapshot;

const isGroup = (snapshot: AnySnapshot): snapshot is VolumeGroupSnapshot =>
  snapshot.kind === 'VolumeGroupSnapshot';

/** The snapshot of one PVC, or of a group. */
interface Requested extends Pick<ClaimSnapshot, 'moment'>, Pick<ClaimGroup, 'claims'> {
  readonly snapshot: AnySnapshot;
}

/** `created` receives each snapshot, also if the request for another one fails. */
function snapshotCreator(
  client: Client,
  request: SnapshotRequest & { readonly created: AnySnapshot[] },
) {
  const { plan, owner, omitsUnchangedSince, created } = request;
  const namespace = namespaceOf(plan.groups[0]?.claims[0] ?? {});
  let count = 0;
  const newMetadata = () => ({
    namespace,
    name: `${owner.name}-${count++}`,
    ownerReferences: [owner],
    ...(omitsUnchangedSince !== undefined && {
      annotations: { [OMIT_UNCHANGED_SINCE]: `${omitsUnchangedSince}` },
    }),
  });
  const requested = (claims: Requested['claims'], snapshot: AnySnapshot): Requested => {
    created.push(snapshot);
    return { claims, snapshot, moment: uidOf(snapshot) };
  };
  const takeOne = async (claim: PersistentVolumeClaim) => {
    const wanted = snapshotOf(claim, newMetadata(), plan.classes.get(claim));
    const snapshot = await client
      .resource(volumeSnapshots)
      .create(wanted)
      .catch((cause: unknown) => {
        if (!isNotFound(cause) && !isForbidden(cause)) throw cause;
        throw snapshotError(claim, errorMessage(cause));
      });
    return requested([claim], snapshot);
  };
  const takeGroup = async ({ selector, claims, groupClass }: SnapshotPlan['groups'][number]) => {
    const wanted = selector && groupClass && groupSnapshotOf(selector, newMetadata(), groupClass);
    const group = wanted && (await createGroup(client, wanted));
    return group ? [requested(claims, group)] : await Promise.all(claims.map(takeOne));
  };
  return { takeOne, takeGroup };
}

/** Asks with a dry run whether the group would get a group snapshot. */
export async function canSnapshotTogether(
  client: Client,
  { selector, claims }: ClaimGroup,
): Promise<boolean> {
  const groupClass = selector && (await snapshotClasses(client).ofGroup(claims));
  if (!selector || !groupClass) return false;
  const metadata = { namespace: namespaceOf(claims[0]!), name: newJobName() };
  const wanted = groupSnapshotOf(selector, metadata, groupClass);
  return (await createGroup(client, wanted, { dryRun: true })) !== undefined;
}

function snapshotOf(
  claim: PersistentVolumeClaim,
  metadata: ObjectMeta,
  { name }: SnapshotClass = {},
): VolumeSnapshot {
  const source = { persistentVolumeClaimName: nameOf(claim) };
  const spec = { source, ...(name && { volumeSnapshotClassName: name }) };
  return { apiVersion: `${SNAPSHOT_GROUP}/v1`, kind: 'VolumeSnapshot', metadata, spec };
}

function groupSnapshotOf(
  selector: LabelSelector,
  metadata: ObjectMeta,
  { name }: SnapshotClass,
): VolumeGroupSnapshot {
  const spec = { source: { selector }, ...(name && { volumeGroupSnapshotClassName: name }) };
  return { apiVersion: `${GROUP_SNAPSHOT_GROUP}/v1`, kind: 'VolumeGroupSnapshot', metadata, spec };
}

/** Undefined if the cluster has no group snapshots, or this user may not create one. */
async function createGroup(client: Client, group: VolumeGroupSnapshot, options = {}) {
  return await client
    .resource(volumeGroupSnapshots)
    .create(group, options)
    .catch(ignoring(isNotFoundOrForbidden));
}

async function snapshotsOfGroup(client: Client, group: VolumeGroupSnapshot) {
  const namespace = namespaceOf(group);
  const { items } = await client.resource(volumeSnapshots).list({ namespace });
  return items.filter(({ metadata: { ownerReferences = [] } }) =>
    ownerReferences.some(({ uid }) => uid === uidOf(group)),
  );
}

async function awaitSnapshot(
  client: Client,
  { snapshot, claims, isCutEnough }: Requested & { readonly isCutEnough?: boolean },
  work: OperationContext,
): Promise<AnySnapshot> {
  const source = isGroup(snapshot) ? `group ${keyOf(snapshot)}` : `PVC ${keyOf(claims[0]!)}`;
  const isOwnDriver = claimProvisionerOf(claims[0]!) === LOCAL_PROVISIONER;
  const read = (): Promise<AnySnapshot> =>
    isGroup(snapshot)
      ? client.resource(volumeGroupSnapshots).get(namespacedName(snapshot))
      : client.resource(volumeSnapshots).get(namespacedName(snapshot));
  const { signal, timeoutMs = SNAPSHOT_MS_MAX } = work;
  let message: string | undefined;
  const beganMs = monotonicMs(systemClock);
  let failedMs: number | undefined;
  let isReported = false;
  const look = async () => {
    const seen = await read();
    const { status } = seen;
    if (status?.readyToUse || (isCutEnough && status?.creationTime)) return seen;
    const nowMs = monotonicMs(systemClock);
    if (status === undefined && nowMs - beganMs > NO_STATUS_MS) {
      throw new SnapshotFailed(source, 'no snapshot controller has handled the request');
    }
    message = status?.error?.message;
    // The snapshot controller clears an error only when the snapshot is ready, after its upload.
    if (status?.creationTime && !isOwnDriver) return undefined;
    failedMs = message === undefined ? undefined : (failedMs ?? nowMs);
    if (message === undefined || nowMs - (failedMs ?? nowMs) < FINAL_ERROR_MS) return undefined;
    if (MISCONFIGURED.test(message)) throw new SnapshotFailed(source, message);
    // The error of a third-party CSI driver is not final, because the request is retried.
    if (isOwnDriver || nowMs - (failedMs ?? nowMs) > timeoutOf(work))
      throw new DriverFailed(source, message);
    if (!isReported) work.warn(`the snapshot of ${source} is being retried: ${message}`);
    isReported = true;
    return undefined;
  };
  return await pollUntilDefined(look, {
    signal,
    timeoutMs,
    isEager: true,
    reason: () => message,
    what: `the snapshot of ${source} is ready`,
  });
}

export const snapshotError = (claim: PersistentVolumeClaim, reason: string) =>
  new SnapshotFailed(`PVC ${keyOf(claim)}`, reason);

export class SnapshotFailed extends OrdinalError {
  constructor(source: string, reason: string) {
    super('ORD_SNAPSHOT', `cannot take a snapshot of ${source}: ${reason}`, {
      action: 'use --without-snapshots, which stops one member at a time to copy its volumes',
    });
  }
}

/** The request was sound, so another one may succeed. */
export class DriverFailed extends SnapshotFailed {}

/** A temporary PVC with the data of a snapshot. */
export function claimFromSnapshot(
  { claim, snapshot }: ClaimSnapshot,
  metadata: ObjectMeta,
): PersistentVolumeClaim {
  const { storageClassName, resources, volumeMode } = claim.spec ?? {};
  // Some drivers report a restore size of 0, or only what is in use.
  const sizes = [snapshot.status?.restoreSize ?? '0', resources?.requests?.['storage'] ?? '0'];
  const storage = sizes.reduce((left, right) =>
    compareQuantities(parseQuantity(left), parseQuantity(right)) >= 0 ? left : right,
  );
  // Ordinal's own driver mounts a snapshot without copying it. Cloud disks refuse that mode.
  const accessMode =
    claimProvisionerOf(claim) === LOCAL_PROVISIONER ? 'ReadOnlyMany' : 'ReadWriteOnce';
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: withOmissionAnnotation(snapshot.metadata, metadata),
    spec: {
      accessModes: [accessMode],
      ...(storageClassName === undefined ? {} : { storageClassName }),
      ...(volumeMode === undefined ? {} : { volumeMode }),
      resources: { requests: { storage } },
      dataSource: { apiGroup: SNAPSHOT_GROUP, kind: 'VolumeSnapshot', name: nameOf(snapshot) },
    },
  };
}
