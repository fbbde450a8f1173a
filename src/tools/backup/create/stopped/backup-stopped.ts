// `backup --without-snapshots`: copies the volumes of one member at a time while it is stopped.
// The leader comes last, so that all copies are from the time before another member takes over.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { OrdinalError, errorMessage } from '../../../../core/base/errors.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { isUp } from '../../../../core/workload/plan/working-pods.ts';
import { primariesLast } from '../plan/primaries-last.ts';
import type { NamespaceBackup } from '../snapshots/backup-snapshots.ts';
import { discardVolumes } from '../writing/write-volumes.ts';
import { refuseUnstoppable, copyMember, copyOtherWorkload } from './copy-or-stop.ts';
import { currentUsers } from './current-users.ts';
import { followLeadership, LeaderChanged, type Leadership } from './leadership.ts';
import {
  groupByApplication,
  inCopyOrder,
  warningsOf,
  type BackedUpApplication,
  type SetMember,
} from './plan-copies.ts';
import { CannotRestart, MemberLeftOut } from './stop-errors.ts';

/**
 * How often the copy is attempted if the leader keeps changing. The limit is low, because each
 * attempt stops the members again.
 */
const ATTEMPTS_MAX = 2;
/**
 * If an unready member fails with one of these errors, for example because its node is lost, the
 * other members can still be copied.
 */
const OF_ONE_MEMBER = ['ORD_HELPER_POD', 'ORD_TIMEOUT', 'ORD_BACKUP_STOP'];

/**
 * Nothing else is copied meanwhile, because that would lengthen the downtime. The turn comes before
 * the checks and the first pass, so that a wait makes neither stale.
 */
export async function backUpWithoutSnapshots(
  cluster: OpenCluster,
  backup: NamespaceBackup,
  work: OperationContext,
): Promise<void> {
  if (backup.claims.length > 0)
    await backup.turns.copies.alone(() => copyUsers(cluster, backup, work));
}

async function copyUsers(cluster: OpenCluster, backup: NamespaceBackup, work: OperationContext) {
  work.signal.throwIfAborted();
  const { claims, output, onFailure } = backup;
  const users = await currentUsers(cluster, backup, claims);
  const claimsOf = ({ members }: BackedUpApplication) => members.flatMap((member) => member.claims);
  const stoppable = groupByApplication(users).filter((application) => {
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
  for (const application of primariesLast(stoppable, claimsOf, backup.replicas))
    await orFail(claimsOf(application), copyApplication(cluster, { application, backup }, work));
  const rest = users.filter(({ set }) => !set).flatMap((user) => user.claims);
  for (const user of await currentUsers(cluster, backup, rest))
    await orFail(user.claims, copyOtherWorkload(cluster, { user, backup }, work));
}

interface ApplicationBackup {
  readonly application: BackedUpApplication;
  readonly backup: NamespaceBackup;
}

async function copyApplication(
  cluster: OpenCluster,
  wanted: ApplicationBackup,
  work: OperationContext,
) {
  const { application, backup } = wanted;
  const { title, sets, members } = application;
  const { newBytes } = backup.output.written;
  for (let attempt = 1; ; attempt++) {
    const leadership = await followLeadership(cluster.client, members.length > 1 ? sets : []);
    try {
      for (const warning of warningsOf(application, leadership.leaders)) work.warn(...warning);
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
      backup.output.written.newBytes = newBytes;
    } finally {
      leadership.end();
    }
  }
}

type MembersBackup = ApplicationBackup & { readonly leadership: Leadership };

async function copyMembers(
  cluster: OpenCluster,
  wanted: MembersBackup,
  work: OperationContext,
): Promise<void> {
  const { application, backup, leadership } = wanted;
  const leftOut = new Map<SetMember, OrdinalError>();
  const skipped: SetMember[] = [];
  for (const user of inCopyOrder(application.members, leadership.leaders)) {
    const outage = backup.outages.get(application.title);
    if (outage && outage.member !== user.member.name) {
      skipped.push(user);
      continue;
    }
    try {
      await copyMember(cluster, { ...wanted, user }, work);
    } catch (error) {
      const { pod } = user.member;
      const isOfUnready =
        !(pod && isUp(pod)) && error instanceof OrdinalError && OF_ONE_MEMBER.includes(error.code);
      const isLeftOut = error instanceof MemberLeftOut || error instanceof CannotRestart;
      if (!backup.continuesAfterFailure || !(isOfUnready || isLeftOut)) throw error;
      leftOut.set(user, isLeftOut ? error : new MemberLeftOut(errorMessage(error)));
    }
  }
  const outage = backup.outages.get(application.title);
  if (outage) {
    // A change of the leader is ignored now, because another attempt would discard the copies.
    const claims = [...skipped, ...leftOut.keys()].flatMap((user) => user.claims);
    backup.onCutShort(claims, `the backup stopped no further member, because ${outage.message}`);
    return await discardVolumes(backup.output, claims);
  }
  await leadership.isUnchanged();
  for (const [{ claims }, error] of leftOut) {
    backup.onFailure(claims, error);
    await discardVolumes(backup.output, claims);
  }
}
