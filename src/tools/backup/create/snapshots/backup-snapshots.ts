// Backs up the PVCs of one namespace from snapshots, while their pods keep running.
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { keyOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { LOCAL_PROVISIONER } from '../../../../core/api/storage/volume-disk.ts';
import { allOrFirstError } from '../../../../core/base/all-or-first-error.ts';
import type { Turns } from '../../../../core/base/turns.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { planHelper, withHelper } from '../../../../core/volume-copy/helper-job.ts';
import {
  createLeasedJob,
  newJobName,
  type LeasedJob,
} from '../../../../core/volume-copy/leased-job.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { listVolumes } from '../../../../core/volume-guard/guard.ts';
import type { PodVolumes } from '../../../stops/reader-beside.ts';
import type { LeftOutItem } from '../../format/backup-format.ts';
import { missingData } from '../../format/partial.ts';
import { claimUsers, type ClaimUser } from '../../objects/claim-users.ts';
import type { ExaminedDatabases } from '../databases/examine-databases.ts';
import { withHooks } from '../hooks/backup-hooks.ts';
import { hookOf, type BackupHooks } from '../hooks/plan-hooks.ts';
import { primariesLast, type ReplicaClaims } from '../plan/primaries-last.ts';
import type { Outages } from '../stopped/member-down.ts';
import { checkExclusions } from '../writing/excluded-data.ts';
import type { BackupOutput } from '../writing/part-writer.ts';
import { claimGroups } from './claim-groups.ts';
import { VolumeFlusher } from './flush-volumes.ts';
import { omissionCutoff } from './omitted-files.ts';
import { findTornClaims, warnOfMoments } from './one-moment.ts';
import { claimsToFlush } from './plan-flush.ts';
import {
  deleteRetainedCopies,
  stopRetainingVolumes,
  volumeNamesOf,
  type TemporaryObjectNames,
} from './retained-copies.ts';
import { runningPodsOn } from './running-pods.ts';
import { mountSnapshots, type SnapshotClaims } from './snapshot-claims.ts';
import { claimProvisionerOf } from './snapshot-classes.ts';
import {
  snapshotClaimName,
  snapshotReaderRequest,
  SnapshotReaderPods,
} from './snapshot-readers.ts';
import {
  planSnapshots,
  takeSnapshots,
  type ClaimSnapshot,
  type OnFailure,
  type SnapshotRequest,
} from './snapshots.ts';

export interface NamespaceBackup {
  /** False for the backup of one set, which is of no use without the set's data. */
  readonly continuesAfterFailure: boolean;
  readonly claims: readonly PersistentVolumeClaim[];
  /** All objects of the backup. */
  readonly objects: readonly KubernetesObject[];
  readonly replicas: ReplicaClaims;
  /** The namespaces that are copied at once share these. */
  readonly turns: { readonly copies: Turns; readonly freezes: Turns };
  readonly output: BackupOutput;
  readonly onFailure: OnFailure;
  /** Gets the PVCs that are not copied, because another member has not returned. */
  readonly onCutShort: (claims: readonly PersistentVolumeClaim[], reason: string) => void;
  readonly outages: Outages;
  readonly hooks: BackupHooks;
  readonly databases: ExaminedDatabases;
  /**
   * Allows snapshots to omit files that the last backup has. The backup may then throw
   * OmittedFileNeeded.
   */
  readonly mayOmit: boolean;
  /** Snapshots are possible, and are better than a copy of files that are in use. */
  readonly hasSnapshots?: boolean;
}

interface SnapshotBackup extends NamespaceBackup {
  /** The PVCs that are read afterwards, without snapshots and without a stop. */
  readonly direct: readonly PersistentVolumeClaim[];
}

/** The deletion of the temporary objects, which has begun. It never fails. */
export interface Cleanup {
  readonly done: Promise<void>;
}

/**
 * Backs up the PVCs from snapshots. If it throws, it has already deleted its temporary objects.
 * Otherwise the caller must wait for the returned cleanup.
 */
export async function backUpFromSnapshots(
  cluster: OpenCluster,
  backup: SnapshotBackup,
  work: OperationContext,
): Promise<Cleanup | undefined> {
  const { claims, objects, output, onFailure, mayOmit, databases } = backup;
  const { client } = cluster;
  const namespace = namespaceOf(claims[0] ?? {});
  const pods = await listPods(client, namespace);
  const users = claimUsers(claims, { objects, pods });
  const [first] = users.map((user) => snapshotReaderRequest(cluster, user, output.volumes.helper));
  if (!first) return undefined;
  const plan = await planSnapshots(client, groupsInOrder(backup));
  await databases.saveKeys(users);
  const omitsUnchangedSince = mayOmit ? await omissionCutoff(claims, output.earlier) : undefined;
  const template = await planHelper(client, first, work);
  // This Job has no pod. It owns the snapshots, which outlive the helpers of single members.
  const request = { namespace, name: newJobName(), template, parallelism: 0 };
  const job = await createLeasedJob(client, request, work);
  const abandoned = new AbortController();
  const untilFailure = { ...work, signal: AbortSignal.any([work.signal, abandoned.signal]) };
  // Snapshots may take hours, so a trial helper pod runs meanwhile to report early if helpers
  // cannot start.
  const trial =
    template.spec?.containers[0]?.image === 'host'
      ? undefined
      : withHelper(cluster, { request: { ...first, owner: job.owner }, work: untilFailure }, skip);
  const readers = new SnapshotReaderPods(cluster, { job, needs: output.volumes.helper }, work);
  const onRequested = () => {
    // Creates the first helper early, unless a trial pod runs, because a quota may not allow both.
    // The helper stays pending until its PVCs exist.
    const early = trial ? Promise.resolve() : readers.prepare(users[0]!);
    void early.then(() => output.idleWork?.start());
  };
  const temporary: TemporaryObjectNames = { volumes: [], contents: [] };
  const wanted = { plan, owner: job.owner, omitsUnchangedSince, onFailure, onRequested };
  const taking = takeFlushed(cluster, { ...backup, pods, trial, request: wanted }, untilFailure);
  const cleanUp = async () => {
    abandoned.abort();
    await Promise.allSettled([trial, taking]);
    await Promise.all([readers.remove(), job.remove()]);
    await deleteRetainedCopies(client, { claims, plan, ...temporary }, work);
  };
  try {
    const [{ snapshots, gaps }] = await Promise.all([
      taking,
      trial?.catch((error: unknown) => onFailure([], error)),
    ]);
    temporary.contents.push(...snapshots.flatMap(contentNameOf));
    warnOfMoments(users, snapshots, work);
    const volumes = await listVolumes(client);
    for (const user of users) {
      const own = user.claims.flatMap(
        (claim) => snapshots.find((snapshot) => snapshot.claim === claim) ?? [],
      );
      if (own.length === 0) continue;
      const isWhole = own.length === user.claims.length;
      const readable = isWhole ? user : { ...user, claims: own.map(({ claim }) => claim) };
      databases.onCopy(readable, 'running');
      const common = { readers, job, omitsUnchangedSince, output, temporary, volumes, template };
      await readSnapshots(cluster, { user: readable, snapshots: own, gaps, ...common }, work).catch(
        (error: unknown) => onFailure(readable.claims, error),
      );
    }
  } catch (error) {
    await cleanUp();
    throw error;
  }
  return { done: cleanUp() };
}

const groupsInOrder = ({ claims, objects, replicas }: NamespaceBackup) =>
  primariesLast(claimGroups(claims, objects), (group) => group.claims, replicas);

interface SnapshotTaking extends SnapshotBackup {
  readonly pods: readonly Pod[];
  /** A quota may allow no other helper pod beside this one. */
  readonly trial: Promise<void> | undefined;
  readonly request: SnapshotRequest;
}

/** Runs the hooks around the snapshots. `gaps` has what the snapshot of a PVC is known to lack. */
async function takeFlushed(cluster: OpenCluster, taking: SnapshotTaking, work: OperationContext) {
  const { claims, direct, hooks, databases, output, trial, request, replicas, turns } = taking;
  const flusher = new VolumeFlusher(cluster, work);
  const prepare = (volumes: PodVolumes) => {
    const hook = hookOf(volumes.pod, 'before', hooks);
    const own = claimsToFlush(volumes, { hook, hasSaved: databases.keys.needsFlush(volumes.pod) });
    const wanted = { ...volumes, claims: own, helper: output.volumes.helper };
    return flusher.prepare(wanted, Promise.allSettled([trial]));
  };
  const take = async () => {
    work.signal.throwIfAborted();
    return await withHooks(cluster, { claims, hooks, work }, async (onCut) => {
      await flusher.flush();
      void flusher.removeHelpers();
      return await takeSnapshots(cluster.client, { ...request, replicas, onCut }, work);
    });
  };
  let snapshots: ClaimSnapshot[];
  try {
    await allOrFirstError(runningPodsOn(claims, taking).map(prepare));
    // Ordinal's own driver pauses the writers while it copies, which other copies would prolong.
    const freezes = claims.some((claim) => claimProvisionerOf(claim) === LOCAL_PROVISIONER);
    snapshots = await (freezes ? turns.freezes.alone(take) : take());
  } finally {
    await flusher.removeHelpers();
  }
  const running = runningPodsOn([...claims, ...direct], taking);
  const gaps = new Map<PersistentVolumeClaim, LeftOutItem>();
  for (const [claim, reason] of flusher.failures)
    gaps.set(claim, missingData.writes(keyOf(claim), reason));
  for (const [claim, reason] of await findTornClaims(running, snapshots, databases))
    gaps.set(claim, missingData.consistency(keyOf(claim), reason));
  return { snapshots, gaps };
}

const contentNameOf = ({ snapshot }: ClaimSnapshot) =>
  snapshot.status?.boundVolumeSnapshotContentName ?? [];

const skip = () => Promise.resolve();

interface MemberSnapshots extends Pick<SnapshotClaims, 'volumes' | 'template'> {
  readonly user: ClaimUser;
  readonly snapshots: readonly ClaimSnapshot[];
  readonly gaps: ReadonlyMap<PersistentVolumeClaim, LeftOutItem>;
  readonly readers: SnapshotReaderPods;
  readonly job: LeasedJob;
  readonly omitsUnchangedSince: number | undefined;
  readonly output: BackupOutput;
  /** Receives the volumes of the copies. */
  readonly temporary: TemporaryObjectNames;
}

async function readSnapshots(
  cluster: OpenCluster,
  member: MemberSnapshots,
  work: OperationContext,
) {
  const { user, snapshots, readers, job, omitsUnchangedSince, output, temporary } = member;
  const namespace = namespaceOf(user.claims[0] ?? {});
  const helper = await readers.next(user);
  const copyNames = snapshots.map((_, at) => snapshotClaimName(helper.owner.name, at));
  await mountSnapshots(cluster.client, { ...member, helper, names: copyNames }, work);
  const provisioned = await volumeNamesOf(cluster.client, namespace, copyNames);
  temporary.volumes.push(...provisioned);
  await stopRetainingVolumes(cluster.client, provisioned);
  const mounted = { claims: user.claims, snapshotMs: job.createdMs, omitsUnchangedSince };
  await output.volumes.write(helper, mounted, work);
  await checkExclusions(helper, { claims: user.claims, output }, work);
  for (const [claim, gap] of member.gaps)
    if (user.claims.includes(claim)) output.leftOut.set(keyOf(claim), gap);
}
