// `backup --without-snapshots`: copies the volumes of one member at a time while it is stopped.
import type { PersistentVolumeClaim, Pod } from '../../api/generated/types.ts';
import { keyOf, nameOf, namespaceOf } from '../../api/meta/object.ts';
import type { AnySet } from '../../api/ordinal/any-set.ts';
import type { OpenCluster } from '../../client/open-cluster.ts';
import {
  mountAll,
  withHelper,
  type HelperRequest,
  type Shell,
} from '../../volume-copy/helper-job.ts';
import { BACKUP_MANAGER } from '../../volume-copy/leased-job.ts';
import { isForOnePod } from '../../volume-copy/plan/helper-pod.ts';
import { runningUserOf } from '../../volume-copy/running-user.ts';
import { checkTools } from '../../volume-copy/volume-archive.ts';
import type { Work } from '../../volume-copy/work.ts';
import { withHooks } from './backup-hooks.ts';
import type { NamespaceBackup } from './backup-snapshots.ts';
import { claimUsers, dataKindOf, mountsOf, podsUsing } from '../objects/claim-users.ts';
import type { ClaimUser } from '../objects/claim-users.ts';
import { listPods } from '../objects/list-pods.ts';
import { leads, refuseUnstoppable } from './plan-stop.ts';
import { stoppableMember } from './stop-member.ts';
import { writeVolumes } from './write-volumes.ts';

export async function backUpWithoutSnapshots(
  cluster: OpenCluster,
  { claims, objects, output, onFailure, hooks }: NamespaceBackup,
  work: Work,
): Promise<void> {
  const namespace = namespaceOf(claims[0] ?? {});
  const look = async (left: readonly PersistentVolumeClaim[]) => {
    const pods = await listPods(cluster.client, namespace);
    const users = claimUsers(left, { objects, pods });
    // The leader comes last, so that it hands over only once.
    const isLeader = ({ set, member: { pod } }: ClaimUser) => !!set && !!pod && leads(set, pod);
    return users.toSorted((one, other) => Number(isLeader(one)) - Number(isLeader(other)));
  };
  const users = await look(claims);
  for (const { set, member } of users) if (set) refuseUnstoppable(set, member);
  for (const set of new Set(users.map((user) => user.set))) {
    if (!set || users.filter((user) => user.set === set).length < 2) continue;
    work.warn(
      `warning: the volumes of ${set.kind} ${keyOf(set)} are not from one moment: its members are copied one after the other`,
    );
  }
  for (let left = claims; left.length > 0;) {
    // Members move and leaders change while the others are copied.
    const [user] = await look(left);
    if (!user) return;
    const fail = (error: unknown) => onFailure(user.claims, error);
    // After a failure with one member, no other member is stopped.
    if (user.set) await copyMember(cluster, { ...user, set: user.set, output, hooks }, work);
    else await copyInUse(cluster, { ...user, output, hooks }, work).catch(fail);
    left = left.filter((claim) => !user.claims.includes(claim));
  }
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
  work: Work,
): Promise<void> {
  const { set, member, claims, output } = copying;
  const reader = readerOf(cluster, copying);
  const stoppable = stoppableMember(cluster, { set, member }, work);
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
    await stoppable.whileMarked(copy);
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
