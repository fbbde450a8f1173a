// Backs up the PVCs of one namespace from snapshots, while their pods keep running.
import type { PersistentVolumeClaim } from '../../api/generated/types.ts';
import { controllerOf, keyOf, namespaceOf, type KubernetesObject } from '../../api/meta/object.ts';
import { persistentVolumeClaims } from '../../api/resources.ts';
import type { OpenCluster } from '../../client/open-cluster.ts';
import { createHelper, mountAll, planHelper, withHelper } from '../../volume-copy/helper-job.ts';
import type { HelperRequest } from '../../volume-copy/helper-job.ts';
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
      if (own.length === 0) continue;
      const isLast = index === users.length - 1;
      const member = { user: readable, snapshots: own, index, isLast };
      const common = { job, omitsUnchangedSince, output, temporary };
      await readSnapshots(cluster, { ...member, ...common }, work).catch((error: unknown) => {
        onFailure(readable.claims, error);
      });
    }
  } finally {
    abandoned.abort();
    await Promise.allSettled([trial, taking]);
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
  readonly omitsUnchangedSince: number | undefined;
  readonly output: PartWriterOptions;
  /** Receives the volumes of the copies. */
  readonly temporary: Temporary;
}

async function readSnapshots(
  cluster: OpenCluster,
  { user, snapshots, job, index, isLast, omitsUnchangedSince, output, temporary }: MemberSnapshots,
  work: Work,
): Promise<void> {
  const name = `${job.owner.name}-${index}`;
  const copyName = (at: number) => `${name}-${at}`;
  const copies = mountsOf(user.claims).map((mount, at) => ({ ...mount, claim: copyName(at) }));
  const reader = readerOf(cluster, user);
  const volumes = mountAll(copies, { readOnly: true });
  const helper = await createHelper(cluster, { ...reader, name, owner: job.owner, volumes }, work);
  try {
    for (const [at, snapshot] of snapshots.entries()) {
      const metadata = { namespace: reader.namespace, name: copyName(at) };
      const copy = copyOf(snapshot, { ...metadata, ownerReferences: [helper.owner] });
      await cluster.client.resource(persistentVolumeClaims).create(copy);
    }
    await helper.start();
    const copyNames = copies.map(({ claim }) => claim);
    const provisioned = await volumeNamesOf(cluster.client, reader.namespace, copyNames);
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
