// Backs up the PVCs of one namespace from snapshots, while their pods keep running.
import type { PersistentVolumeClaim } from '../../api/generated/types.ts';
import { controllerOf, keyOf, namespaceOf, type KubernetesObject } from '../../api/meta/object.ts';
import { persistentVolumeClaims } from '../../api/resources.ts';
import type { OpenCluster } from '../../client/open-cluster.ts';
import { createHelper, mountAll, planHelper, withHelper } from '../../volume-copy/helper-job.ts';
import type { Helper, HelperRequest } from '../../volume-copy/helper-job.ts';
import { createLeasedJob, newJobName, type LeasedJob } from '../../volume-copy/leased-job.ts';
import { runningUserOf } from '../../volume-copy/running-user.ts';
import type { Work } from '../../volume-copy/work.ts';
import { withHooks } from './backup-hooks.ts';
import { claimGroups } from './claim-groups.ts';
import { claimUsers, mountsOf, type ClaimUser } from '../objects/claim-users.ts';
import { listPods } from '../objects/list-pods.ts';
import { omissionTime } from './omitted-files.ts';
import type { PartWriterOptions } from './part-writer.ts';
import type { BackupHooks } from './plan-hooks.ts';
import { deleteRetainedCopies, stopRetainingVolumes } from './retained-copies.ts';
import { volumeNamesOf, type Temporary } from './retained-copies.ts';
import { copyOf, planSnapshots, takeSnapshots, type ClaimSnapshot } from './snapshots.ts';
import type { OnFailure } from './snapshots.ts';
import { writeVolumes } from './write-volumes.ts';

export interface NamespaceBackup {
  readonly claims: readonly PersistentVolumeClaim[];
  /** All objects of the backup. */
  readonly objects: readonly KubernetesObject[];
  readonly output: PartWriterOptions;
  readonly onFailure: OnFailure;
  readonly hooks: BackupHooks;
  /** Snapshots may omit files that the last backup has. Then it may throw OmittedFileNeeded. */
  readonly mayOmit: boolean;
}

export async function backUpFromSnapshots(
  cluster: OpenCluster,
  { claims, objects, output, onFailure, mayOmit, hooks }: NamespaceBackup,
  work: Work,
): Promise<void> {
  const { client } = cluster;
  const namespace = namespaceOf(claims[0] ?? {});
  const users = claimUsers(claims, { objects, pods: await listPods(client, namespace) });
  const [first] = users.map((user) => readerOf(cluster, user));
  if (!first) return;
  const plan = await planSnapshots(client, claimGroups(claims, objects));
  const omitsUnchangedSince = mayOmit ? await omissionTime(claims, output.earlier) : undefined;
  const template = await planHelper(client, first, work);
  // This Job has no pod. It owns the snapshots, which outlive the helpers of single members.
  const request = { namespace, name: newJobName(), template, parallelism: 0 };
  const job = await createLeasedJob(client, request, work);
  const abandoned = new AbortController();
  const untilFailure = { ...work, signal: AbortSignal.any([work.signal, abandoned.signal]) };
  // Snapshots may take hours. A pod that cannot start is reported meanwhile.
  const trial =
    template.spec?.containers[0]?.image === 'host'
      ? undefined
      : withHelper(cluster, { request: { ...first, owner: job.owner }, work: untilFailure }, skip);
  // A quota may not allow this pod beside the trial. It stays pending until its PVCs exist.
  const early = trial
    ? undefined
    : createReader(cluster, { user: users[0]!, job, index: 0 }, work).catch(() => undefined);
  void Promise.resolve(early).then(() => output.idleWork?.start());
  const temporary: Temporary = { volumes: [], contents: [] };
  const wanted = { plan, owner: job.owner, omitsUnchangedSince, onFailure };
  const taking = withHooks(cluster, { claims, hooks, work: untilFailure }, (onCut) =>
    takeSnapshots(client, { ...wanted, onCut }, untilFailure),
  );
  try {
    const [snapshots] = await Promise.all([
      taking,
      trial?.catch((error: unknown) => onFailure([], error)),
    ]);
    temporary.contents.push(
      ...snapshots.flatMap(({ snapshot }) => snapshot.status?.boundVolumeSnapshotContentName ?? []),
    );
    warnOfMoments(users, snapshots, work);
    for (const [index, user] of users.entries()) {
      const own = user.claims.flatMap(
        (claim) => snapshots.find((one) => one.claim === claim) ?? [],
      );
      const readable = { ...user, claims: own.map(({ claim }) => claim) };
      const isWhole = own.length === user.claims.length;
      const prepared = index === 0 ? await early : undefined;
      if (!isWhole) await prepared?.remove();
      if (own.length === 0) continue;
      const isLast = index === users.length - 1;
      const helper = isWhole ? prepared : undefined;
      const member = { user: readable, snapshots: own, index, isLast, helper };
      const common = { job, omitsUnchangedSince, output, temporary };
      await readSnapshots(cluster, { ...member, ...common }, work).catch((error: unknown) => {
        onFailure(readable.claims, error);
      });
    }
  } finally {
    abandoned.abort();
    await Promise.allSettled([trial, taking]);
    await (await early)?.remove();
    await job.remove();
    await deleteRetainedCopies(client, { claims, plan, ...temporary }, work);
  }
}

const skip = () => Promise.resolve();

function readerOf(cluster: OpenCluster, { member, claims }: ClaimUser): HelperRequest {
  return {
    namespace: namespaceOf(claims[0] ?? {}),
    member,
    // The snapshots of node-local drivers can be restored on their own node only.
    placement: 'near-member',
    volumes: [],
    findUser: () => runningUserOf(cluster, member),
  };
}

interface MemberSnapshots {
  readonly user: ClaimUser;
  readonly snapshots: readonly ClaimSnapshot[];
  readonly job: LeasedJob;
  /** Tells the members of one backup apart. */
  readonly index: number;
  readonly isLast: boolean;
  /** The result of `createReader`, if that has been called already. */
  readonly helper: Helper | undefined;
  readonly omitsUnchangedSince: number | undefined;
  readonly output: PartWriterOptions;
  /** Receives the volumes of the copies. */
  readonly temporary: Temporary;
}

const copyName = (job: string, at: number) => `${job}-${at}`;

/** The helper that mounts the copies of a member's PVCs. */
function createReader(
  cluster: OpenCluster,
  { user, job, index }: Pick<MemberSnapshots, 'user' | 'job' | 'index'>,
  work: Work,
): Promise<Helper> {
  const name = `${job.owner.name}-${index}`;
  const copies = mountsOf(user.claims).map((mount, at) => ({
    ...mount,
    claim: copyName(name, at),
  }));
  const volumes = mountAll(copies, { readOnly: true });
  return createHelper(
    cluster,
    { ...readerOf(cluster, user), name, owner: job.owner, volumes },
    work,
  );
}

async function readSnapshots(cluster: OpenCluster, member: MemberSnapshots, work: Work) {
  const { user, snapshots, job, isLast, omitsUnchangedSince, output, temporary } = member;
  const namespace = namespaceOf(user.claims[0] ?? {});
  const helper = member.helper ?? (await createReader(cluster, member, work));
  const copyNames = snapshots.map((_, at) => copyName(helper.owner.name, at));
  try {
    for (const [at, snapshot] of snapshots.entries()) {
      const metadata = { namespace, name: copyNames[at]!, ownerReferences: [helper.owner] };
      await cluster.client.resource(persistentVolumeClaims).create(copyOf(snapshot, metadata));
    }
    await helper.start();
    const provisioned = await volumeNamesOf(cluster.client, namespace, copyNames);
    temporary.volumes.push(...provisioned);
    await stopRetainingVolumes(cluster.client, provisioned);
    const mounted = { claims: user.claims, snapshotMs: job.createdMs, omitsUnchangedSince, output };
    await writeVolumes(helper, mounted, work);
  } finally {
    // The snapshots are no longer needed after the last member, so both are deleted at once.
    await Promise.all([helper.remove(), isLast && job.remove()]);
  }
}

/** The sets of one operator's object count as one application. */
function warnOfMoments(
  users: readonly ClaimUser[],
  snapshots: readonly ClaimSnapshot[],
  { warn }: Work,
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
