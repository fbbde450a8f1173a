// `backup --without-snapshots`: copies the volumes of one member at a time while it is stopped.
// The leader comes last, so that all copies are from the time before another member takes over.
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { keyOf, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { sleep, systemClock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import {
  mountAll,
  withHelper,
  type HelperRequest,
  type Shell,
} from '../../../core/volume-copy/helper-job.ts';
import { BACKUP_MANAGER } from '../../../core/volume-copy/leased-job.ts';
import { isForOnePod } from '../../../core/volume-copy/plan/helper-pod.ts';
import { runningUserOf } from '../../../core/volume-copy/running-user.ts';
import { HelperLost } from '../../../core/volume-copy/start-again.ts';
import { checkTools } from '../../../core/volume-copy/volume-archive.ts';
import type { Work } from '../../../core/volume-copy/work.ts';
import { withHooks } from './backup-hooks.ts';
import type { NamespaceBackup } from './backup-snapshots.ts';
import { claimUsers, dataKindOf, mountsOf, podsUsing } from '../objects/claim-users.ts';
import type { ClaimUser } from '../objects/claim-users.ts';
import { listPods } from '../objects/list-pods.ts';
import { followLeadership, LeaderChanged, type Leadership } from './leadership.ts';
import { applicationsOf, inCopyOrder, warningsOf, type Application } from './plan-copies.ts';
import { refuseUnstoppable } from './plan-stop.ts';
import { stoppableMember } from './stop-member.ts';
import { discardVolumes, writeVolumes } from './write-volumes.ts';

/** Each attempt stops the members again, so an application that keeps electing is left alone. */
const ATTEMPTS_MAX = 2;

export async function backUpWithoutSnapshots(
  cluster: OpenCluster,
  backup: NamespaceBackup,
  work: Work,
): Promise<void> {
  const { claims, output, onFailure, hooks } = backup;
  const users = await currentUsers(cluster, backup, claims);
  for (const { set, member } of users) if (set) refuseUnstoppable(set, member);
  // After a failure with one member, no other member is stopped.
  for (const application of applicationsOf(users)) {
    await copyApplication(cluster, { application, backup }, work);
  }
  const rest = users.filter(({ set }) => !set).flatMap((user) => user.claims);
  for (const user of await currentUsers(cluster, backup, rest)) {
    const fail = (error: unknown) => onFailure(user.claims, error);
    await copyInUse(cluster, { ...user, output, hooks }, work).catch(fail);
  }
}

async function currentUsers(
  { client }: OpenCluster,
  { objects }: NamespaceBackup,
  claims: readonly PersistentVolumeClaim[],
): Promise<ClaimUser[]> {
  if (claims.length === 0) return [];
  return claimUsers(claims, { objects, pods: await listPods(client, namespaceOf(claims[0]!)) });
}

interface ApplicationBackup {
  readonly application: Application;
  readonly backup: NamespaceBackup;
}

async function copyApplication(cluster: OpenCluster, wanted: ApplicationBackup, work: Work) {
  const { application, backup } = wanted;
  const { title, sets, members } = application;
  const writtenBefore = { ...backup.output.written };
  for (let attempt = 1; ; attempt++) {
    const leadership = await followLeadership(cluster.client, members.length > 1 ? sets : []);
    try {
      for (const warning of warningsOf(application, leadership.leaders)) work.warn(warning);
      return await copyMembers(cluster, { ...wanted, leadership }, work);
    } catch (error) {
      if (!(error instanceof LeaderChanged)) throw error;
      const message = `${error.message} of ${title} during the backup`;
      if (attempt === ATTEMPTS_MAX) {
        const action =
          'run the backup again when the leader is stable; if it hands over whenever it stops, use snapshots';
        throw new OrdinalError(
          'ORD_BACKUP_STOP',
          `${message}, so the copies of its members would not agree`,
          { action },
        );
      }
      work.warn(`${message}, so its members are copied again`);
      await discardVolumes(
        backup.output,
        members.flatMap(({ claims }) => claims),
      );
      Object.assign(backup.output.written, writtenBefore);
    } finally {
      leadership.end();
    }
  }
}

async function copyMembers(
  cluster: OpenCluster,
  { application, backup, leadership }: ApplicationBackup & { readonly leadership: Leadership },
  work: Work,
): Promise<void> {
  const { output, hooks } = backup;
  for (const { set, claims, member } of inCopyOrder(application.members, leadership.leaders)) {
    const leads = leadership.leaders.includes(member.name);
    // The follower that has just returned may have to take over.
    if (leads) await sleep(systemClock, (set.spec?.minReadySeconds ?? 0) * 1000, work.signal);
    work.signal.throwIfAborted();
    await leadership.isUnchanged();
    // Members move while the others are copied.
    for (const user of await currentUsers(cluster, backup, claims)) {
      await copyMember(cluster, { ...user, set, output, hooks }, { leadership, work });
    }
  }
  await leadership.isUnchanged();
}

type Copying = ClaimUser & Pick<NamespaceBackup, 'output' | 'hooks'>;

function readerOf(cluster: OpenCluster, { member, claims }: ClaimUser): HelperRequest {
  // A stopped member cannot be asked any more.
  let user: ReturnType<typeof runningUserOf> | undefined;
  return {
    namespace: namespaceOf(claims[0] ?? {}),
    member,
    placement: 'beside-member',
    volumes: mountAll(mountsOf(claims), { readOnly: true }),
    findUser: () => (user ??= runningUserOf(cluster, member)),
  };
}

async function copyMember(
  cluster: OpenCluster,
  copying: Copying & { readonly set: AnySet },
  { leadership, work }: { readonly leadership: Leadership; readonly work: Work },
): Promise<void> {
  const { set, member, claims, output } = copying;
  const reader = readerOf(cluster, copying);
  const stoppable = stoppableMember(cluster, { set, member, leadership }, work);
  const read = async (shell: Shell) => {
    await warnOfWriters(cluster, copying, work);
    await writeVolumes(shell, { claims, output }, work);
    await stoppable.checkStillStopped();
  };
  // Such a volume can be mounted only after the member has stopped, by a second helper.
  const isExclusive = claims.some(isForOnePod);
  const blocker = { ...reader, blocksMember: true, ...(isExclusive && { volumes: [] }) };
  const copy = async () => {
    await withHelper(cluster, { request: blocker, work }, async (helper) => {
      await checkTools(helper, claims.map(dataKindOf));
      await stoppable.stop();
      if (isExclusive) await withHelper(cluster, { request: reader, work }, read);
      else await read(helper);
    });
  };
  // Annotations usually freeze a file system, on which the member could not stop.
  const hooks = { ...copying.hooks, ignoreHookAnnotations: true };
  await withHooks(cluster, { claims, hooks, work }, async () => {
    try {
      await stoppable.whileMarked(copy);
    } finally {
      // The next attempt has to find the application as this one did.
      const reason: unknown = work.signal.reason;
      if (reason instanceof HelperLost) await stoppable.awaitReturn(reason.signal);
    }
    await stoppable.awaitReturn();
  });
}

/** Only members of sets are stopped. tar fails if a file changes while it is being read. */
export async function copyInUse(cluster: OpenCluster, copying: Copying, work: Work): Promise<void> {
  const { claims, output, hooks } = copying;
  await warnOfWriters(cluster, copying, work);
  await withHelper(cluster, { request: readerOf(cluster, copying), work }, async (helper) => {
    await withHooks(cluster, { claims, hooks, work }, () =>
      writeVolumes(helper, { claims, output }, work),
    );
  });
}

async function warnOfWriters({ client }: OpenCluster, { claims }: ClaimUser, { warn }: Work) {
  const pods = await listPods(client, namespaceOf(claims[0] ?? {}));
  const isHelper = (pod: Pod) => nameOf(pod).startsWith(`${BACKUP_MANAGER}-`);
  for (const claim of claims) {
    const [writer] = podsUsing([claim], pods).filter((pod) => !isHelper(pod));
    if (!writer) continue;
    warn(
      `PVC ${keyOf(claim)} is copied while pod ${nameOf(writer)} uses it, so its files may not be from one moment`,
    );
  }
}
