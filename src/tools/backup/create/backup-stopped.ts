// `backup --without-snapshots`: copies the volumes of one member at a time while it is stopped.
// The leader comes last, so that all copies are from the time before another member takes over.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { namespaceOf } from '../../../core/api/meta/object.ts';
import { sleep, systemClock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import type { Work } from '../../../core/volume-copy/work.ts';
import { claimUsers, type ClaimUser } from '../objects/claim-users.ts';
import { listPods } from '../objects/list-pods.ts';
import type { NamespaceBackup } from './backup-snapshots.ts';
import { copyAhead, copyDeployment, copyInUse, copyStopped } from './copy-directly.ts';
import { followLeadership, LeaderChanged, type Leadership } from './leadership.ts';
import { applicationsOf, inCopyOrder, warningsOf, type Application } from './plan-copies.ts';
import { refuseUnstoppable } from './plan-stop.ts';
import { stoppableDeployment } from './stop-deployment.ts';
import { stoppableMember } from './stop-member.ts';
import { discardVolumes } from './write-volumes.ts';

/** Each attempt stops the members again, so an application that keeps electing is left alone. */
const ATTEMPTS_MAX = 2;

export async function backUpWithoutSnapshots(
  cluster: OpenCluster,
  backup: NamespaceBackup,
  work: Work,
): Promise<void> {
  const { claims, objects, output, onFailure, hooks } = backup;
  const users = await currentUsers(cluster, backup, claims);
  const claimsOf = ({ members }: Application) => members.flatMap((member) => member.claims);
  const stoppable = applicationsOf(users).filter((application) => {
    try {
      for (const { set, member } of application.members) refuseUnstoppable(set, member);
      return true;
    } catch (error) {
      onFailure(claimsOf(application), error);
      return false;
    }
  });
  const orFail = async (own: readonly PersistentVolumeClaim[], copying: Promise<void>) =>
    await copying.catch(async (error: unknown) => {
      onFailure(own, error);
      await discardVolumes(output, own);
    });
  // After a failure with one member, no other member of that application is stopped.
  for (const application of stoppable)
    await orFail(claimsOf(application), copyApplication(cluster, { application, backup }, work));
  const copyOther = async (user: ClaimUser) => {
    const deployment = await stoppableDeployment(cluster, { ...user, objects }, work);
    const copying = { ...user, output, hooks };
    if (deployment) await copyDeployment(cluster, { ...copying, stoppable: deployment }, work);
    else await copyInUse(cluster, copying, work);
  };
  const rest = users.filter(({ set }) => !set).flatMap((user) => user.claims);
  for (const user of await currentUsers(cluster, backup, rest))
    await orFail(user.claims, copyOther(user));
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
    if (output.volumes.copyAhead) {
      for (const user of await currentUsers(cluster, backup, claims))
        await copyAhead(cluster, { ...user, output, hooks }, work);
    }
    const leads = leadership.leaders.includes(member.name);
    // The follower that has just returned may have to take over.
    if (leads) await sleep(systemClock, (set.spec?.minReadySeconds ?? 0) * 1000, work.signal);
    work.signal.throwIfAborted();
    await leadership.isUnchanged();
    // Members move while the others are copied.
    for (const user of await currentUsers(cluster, backup, claims)) {
      const stoppable = stoppableMember(cluster, { ...user, set, leadership }, work);
      await copyStopped(cluster, { ...user, output, hooks, stoppable }, work);
    }
  }
  await leadership.isUnchanged();
}
