// Backs up the PVCs of one namespace from snapshots, while their pods keep running.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import {
  controllerOf,
  keyOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { planHelper, withHelper } from '../../../../core/volume-copy/helper-job.ts';
import {
  createLeasedJob,
  newJobName,
  type LeasedJob,
} from '../../../../core/volume-copy/leased-job.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { listVolumes } from '../../../../core/volume-guard/guard.ts';
import { claimUsers, type ClaimUser } from '../../objects/claim-users.ts';
import { listPods } from '../../objects/list-pods.ts';
import type { ExaminedDatabases } from '../databases/examine-databases.ts';
import { withHooks } from '../hooks/backup-hooks.ts';
import type { BackupHooks } from '../hooks/plan-hooks.ts';
import type { Outages } from '../stopped/member-down.ts';
import { checkExclusions } from '../writing/excluded-data.ts';
import type { BackupOutput } from '../writing/part-writer.ts';
import { claimGroups } from './claim-groups.ts';
import { omissionCutoff } from './omitted-files.ts';
import {
  deleteRetainedCopies,
  stopRetainingVolumes,
  volumeNamesOf,
  type TemporaryObjectNames,
} from './retained-copies.ts';
import { mountSnapshots, type SnapshotClaims } from './snapshot-claims.ts';
import {
  snapshotClaimName,
  snapshotReaderRequest,
  SnapshotReaderPods,
} from './snapshot-readers.ts';
import { planSnapshots, takeSnapshots, type ClaimSnapshot, type OnFailure } from './snapshots.ts';

export interface NamespaceBackup {
  /** False for the backup of one set, which is of no use without the set's data. */
  readonly continuesAfterFailure: boolean;
  readonly claims: readonly PersistentVolumeClaim[];
  /** All objects of the backup. */
  readonly objects: readonly KubernetesObject[];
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
  { claims, objects, output, onFailure, mayOmit, hooks, databases }: NamespaceBackup,
  work: OperationContext,
): Promise<Cleanup | undefined> {
  const { client } = cluster;
  const namespace = namespaceOf(claims[0] ?? {});
  const users = claimUsers(claims, { objects, pods: await listPods(client, namespace) });
  const [first] = users.map((user) => snapshotReaderRequest(cluster, user, output.volumes.helper));
  if (!first) return undefined;
  const plan = await planSnapshots(client, claimGroups(claims, objects));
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
  const taking = withHooks(cluster, { claims, hooks, work: untilFailure }, (onCut) =>
    takeSnapshots(client, { ...wanted, onCut }, untilFailure),
  );
  const cleanUp = async () => {
    abandoned.abort();
    await Promise.allSettled([trial, taking]);
    await Promise.all([readers.remove(), job.remove()]);
    await deleteRetainedCopies(client, { claims, plan, ...temporary }, work);
  };
  try {
    const [snapshots] = await Promise.all([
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
      await readSnapshots(cluster, { user: readable, snapshots: own, ...common }, work).catch(
        (error: unknown) => onFailure(readable.claims, error),
      );
    }
  } catch (error) {
    await cleanUp();
    throw error;
  }
  return { done: cleanUp() };
}

const contentNameOf = ({ snapshot }: ClaimSnapshot) =>
  snapshot.status?.boundVolumeSnapshotContentName ?? [];

const skip = () => Promise.resolve();

interface MemberSnapshots extends Pick<SnapshotClaims, 'volumes' | 'template'> {
  readonly user: ClaimUser;
  readonly snapshots: readonly ClaimSnapshot[];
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
}

/**
 * Warns about each application whose volumes were not snapshotted at the same moment. All sets of
 * one operator's object count as one application.
 */
function warnOfMoments(
  users: readonly ClaimUser[],
  snapshots: readonly ClaimSnapshot[],
  { warn }: OperationContext,
): void {
  const momentOf = new Map(snapshots.map(({ claim, moment }) => [claim, moment]));
  const moments = new Map<string, Set<string | undefined>>();
  for (const { set, member, claims } of users) {
    const owner = set && controllerOf(set);
    const own = set ? `${set.kind} ${keyOf(set)}` : member.name;
    const application = owner ? `${owner.kind} ${namespaceOf(set)}/${owner.name}` : own;
    const seen = moments.get(application) ?? new Set();
    for (const claim of claims) if (momentOf.has(claim)) seen.add(momentOf.get(claim));
    moments.set(application, seen);
  }
  for (const [application, { size }] of moments) {
    if (size < 2) continue;
    warn(
      `warning: the volumes of ${application} were snapshotted separately, so they are not from one moment; that needs a VolumeGroupSnapshotClass`,
    );
  }
}
