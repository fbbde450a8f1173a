// `ordinal restore --in-place`: returns all members of a running set to a backup at once, so that
// none of them can pass its newer data on to the others.
import type { Secret } from '../../api/generated/types.ts';
import { jsonEqual } from '../../api/meta/json-equal.ts';
import { controllerOf, keyOf, nameOf, namespaceOf } from '../../api/meta/object.ts';
import type { KubernetesObject } from '../../api/meta/object.ts';
import { ignoring, isHidden } from '../../api/meta/status-error.ts';
import { isDivided, type AnySet } from '../../api/ordinal/any-set.ts';
import { persistentVolumeClaims, secrets } from '../../api/resources.ts';
import { errorMessage, OrdinalError } from '../../base/errors.ts';
import { listAll } from '../../client/list-all.ts';
import type { OpenCluster } from '../../client/open-cluster.ts';
import { memberOf } from '../../volume-copy/plan/member.ts';
import type { Work } from '../../volume-copy/work.ts';
import { awaitMembers } from './await-members.ts';
import { moveObstacle } from '../create/backup-objects.ts';
import { activeOrdinalsOf, isClaimOfActiveMember, podsUsing } from '../objects/claim-users.ts';
import { resetRecords } from './coordination-records.ts';
import { groupKindOf, isOfBackup } from '../objects/stored-objects.ts';
import { listPods } from '../objects/list-pods.ts';
import type { BackupSource } from './open-backup.ts';
import { namedObjects } from '../objects/operated-objects.ts';
import { previousData, type PreviousOptions } from './previous-data.ts';
import type { ReadBackup } from '../format/read-backup.ts';
import { replaceData } from './replace-data.ts';
import { liveSet, restoredMembers, type RestoredMember } from './restored-members.ts';
import { isSetName, withOtherKind, type SetName } from '../objects/set-name.ts';
import { isMemberClaim, isSet } from '../objects/set-objects.ts';

interface Subject {
  readonly backup: ReadBackup;
  readonly subject: SetName;
}

/** Resolves when the set is ready with the data of the backup. */
export async function restoreInPlace(
  cluster: OpenCluster,
  { backup, subject, options }: Subject & { readonly options: BackupSource & PreviousOptions },
  work: Work,
): Promise<{ members: string[] }> {
  const { sets, members } = await planInPlace(cluster, { backup, subject }, work);
  const [other] = members.flatMap(({ unfinished }) =>
    unfinished === backup.name ? [] : (unfinished ?? []),
  );
  if (other !== undefined && !options.from.includes(backup.name)) {
    const message = `an unfinished restore has begun to write ${other}, but the last backup is now ${backup.name}`;
    const action = 'add the name of the backup that you want to the source';
    throw new OrdinalError('ORD_BACKUP_AMBIGUOUS', message, { action });
  }
  const previous = options.discardPrevious
    ? undefined
    : await previousData(cluster, { options, backup, subject, sets }, work);
  const beforeStart = async () => {
    const names = await resetRecords(cluster.client, { sets, stored: backup.objects });
    if (names.length > 0)
      work.warn(`the application's records in these ConfigMaps were reset: ${names.join(', ')}`);
  };
  const beforeChange = previous && previous.save.bind(previous);
  await replaceData(cluster, { backup, members, beforeChange, beforeStart }, work);
  const active = sets.flatMap((set) =>
    activeOrdinalsOf(set).map((ordinal) => memberOf(set, ordinal)),
  );
  await awaitMembers(cluster, { set: subject, members: active, sets }, work).catch(
    async (cause: unknown) => {
      work.signal.throwIfAborted();
      const [source] = (await previous?.list()) ?? [];
      const message = `the data of ${backup.name} was restored, but the set is not ready: ${errorMessage(cause)}`;
      const undo = source && `; to return to the previous data, restore ${source} with --in-place`;
      throw new OrdinalError('ORD_RESTORE', message, {
        action: `run \`ordinal why\`${undo ?? ''}`,
        cause,
      });
    },
  );
  await previous?.drop();
  return { members: members.map(({ member }) => member.name) };
}

/** Changes nothing. Throws OrdinalError unless all data of the set can be replaced. */
export async function planInPlace(cluster: OpenCluster, { backup, subject }: Subject, work: Work) {
  const what = `${subject.kind} ${subject.namespace}/${subject.name}`;
  if (!isSetName(subject) && !subject.custom) {
    throw refusal(
      what,
      'only the members of sets can be kept stopped',
      'name one of its sets, or delete the workloads and their PVCs and restore without --in-place',
    );
  }
  const names = [subject, withOtherKind(subject) ?? subject];
  const kept = [...new Set(names.flatMap((one) => namedObjects(backup.objects, one)))].filter(
    isSet,
  );
  if (kept.length === 0) {
    throw new OrdinalError('ORD_BACKUP_WHAT', `the backup ${backup.name} contains no ${what}`);
  }
  const sets: AnySet[] = [];
  for (const one of kept) {
    const set = await liveSet(cluster.client, one);
    if (!set) throw refusal(what, `${one.kind} ${nameOf(one)} does not exist`, 'omit --in-place');
    const moved = moveObstacle(set);
    if (moved) throw refusal(what, moved.reason, moved.action);
    if (isDivided(set)) {
      throw refusal(
        what,
        'it has members in other clusters',
        'delete it with its PVCs, and restore it in each cluster',
      );
    }
    sets.push(set);
  }
  const members = await restoredMembers(cluster.client, backup, { sets });
  if (members.length === 0)
    throw refusal(what, `the backup ${backup.name} has none of its data`, 'choose another backup');
  await refuseNewerData(cluster, { what, subject, sets, members }, work);
  await warnOfSecrets(
    cluster,
    names.flatMap((one) => namedObjects(backup.objects, one)),
    work,
  );
  return { sets, members };
}

/** Most databases store their passwords with the data, which then no longer match the Secrets. */
async function warnOfSecrets({ client }: OpenCluster, stored: KubernetesObject[], { warn }: Work) {
  const changed = new Set<string>();
  for (const secret of stored.filter((one): one is Secret => groupKindOf(one) === '/Secret')) {
    const name = { namespace: namespaceOf(secret), name: nameOf(secret) };
    const live = await client.resource(secrets).get(name).catch(ignoring(isHidden));
    if (live && !jsonEqual(live.data ?? {}, secret.data ?? {})) changed.add(name.name);
  }
  if (changed.size === 0) return;
  warn(
    `Secret ${[...changed].join(', ')} has changed since the backup and stays as it is, but the restored data may expect the earlier passwords or keys; ` +
      'to get those back too, delete the Secret and restore once more without --in-place',
  );
}

/** A volume that stays as it is, or a pod that keeps running, would bring the newer data back. */
async function refuseNewerData(
  { client }: OpenCluster,
  plan: { what: string; subject: SetName; sets: AnySet[]; members: readonly RestoredMember[] },
  { warn }: Work,
): Promise<void> {
  const { what, subject, sets, members } = plan;
  const { namespace } = subject;
  const restored = members.flatMap(({ volumes }) => volumes.map(({ stored }) => stored));
  const others = (
    await listAll(client.resource(persistentVolumeClaims), { namespace })
  ).items.filter(
    (claim) =>
      sets.some((set) => isMemberClaim(claim, set)) &&
      !restored.some((one) => keyOf(one) === keyOf(claim)),
  );
  const used = others.filter(
    (claim) => claim.spec?.volumeName && sets.some((set) => isClaimOfActiveMember(claim, set)),
  );
  if (used.length > 0) {
    const reason = `the backup has no data of PVC ${used.map(nameOf).join(', ')}`;
    throw refusal(what, reason, 'choose another backup, or scale these members away first');
  }
  if (others.length > 0) {
    warn(
      `the backup has no data of PVC ${others.map(nameOf).join(', ')}; delete them before you scale up`,
    );
  }
  const [writer] = podsUsing(restored, await listPods(client, namespace)).filter(
    (pod) => !members.some(({ member }) => member.name === nameOf(pod)) && !isOfBackup(pod),
  );
  if (writer) {
    const owner = controllerOf(writer);
    const action = `stop ${owner ? `${owner.kind} ${owner.name}` : 'that pod'} first`;
    throw refusal(what, `pod ${nameOf(writer)} uses one of its PVCs`, action);
  }
}

const refusal = (what: string, reason: string, action: string) =>
  new OrdinalError('ORD_RESTORE_IN_PLACE', `cannot restore ${what} in place: ${reason}`, {
    action,
  });
