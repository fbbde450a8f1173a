// Checks, before anything is stopped, that a database of our operators can use a backup's data.
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import {
  titleOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { configMaps, persistentVolumeClaims } from '../../../../core/api/resources.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listAll } from '../../../../core/client/list-all.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { operatedKind } from '../../../databases/databases.ts';
import { owningDatabaseOf } from '../../../members/plan/databases-of-set.ts';
import { isMemberClaim } from '../../objects/set-objects.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import type { OperatedSet } from './operated-sets.ts';

function refuseUnusableData(set: AnySet, claims: readonly KubernetesObject[]): void {
  const obstacle = operatedKind(owningDatabaseOf(set)?.kind)?.obstacleToStart?.(set, claims);
  if (!obstacle) return;
  throw new OrdinalError('ORD_RESTORE_IN_PLACE', obstacle.reason, { action: obstacle.action });
}

/** For a restore of all members. */
export async function checkDatabase(
  client: Client,
  { stored, live, objects }: OperatedSet,
  work: OperationContext,
): Promise<void> {
  const claims = objects.filter(isClaim).filter((claim) => isMemberClaim(claim, stored));
  if (live) refuseUnusableData(live, claims);
  const set = live ?? stored;
  await operatedKind(owningDatabaseOf(set)?.kind)?.beforeRestore?.(client, set, work);
}

/** For a restore of one member, whose PVCs in the backup are `claims`. */
export async function checkMember(
  client: Client,
  set: AnySet,
  { backup, claims }: { backup: ReadBackup; claims: readonly KubernetesObject[] },
): Promise<void> {
  const owner = owningDatabaseOf(set);
  const operated = operatedKind(owner?.kind);
  if (!owner || !operated) return;
  const { identitiesIn, identityConfigMapOf } = operated;
  const namespace = namespaceOf(set);
  const name = identityConfigMapOf?.(owner.name);
  const isRecord = (object: KubernetesObject) =>
    titleOf(object) === `ConfigMap ${namespace}/${name}`;
  const liveRecord =
    name &&
    (await client
      .resource(configMaps)
      .get({ namespace, name })
      .catch(ignoring(isNotFoundOrForbidden)));
  const { items } = await listAll(client.resource(persistentVolumeClaims), { namespace });
  const others = items.filter(
    (item) => isMemberClaim(item, set) && !claims.some((claim) => nameOf(claim) === nameOf(item)),
  );
  const then = identitiesIn([...claims, ...backup.objects.filter(isRecord)]);
  const now = identitiesIn([...others, ...(liveRecord ? [liveRecord] : [])]);
  if (then.length > 0 && now.length > 0 && !then.some((id) => now.includes(id))) {
    const message = `the backup ${backup.name} is of an earlier ${owner.kind} ${owner.name}, so one member with its data could not join the others`;
    const action = `to return all members to that backup, name ${owner.kind.toLowerCase()}/${owner.name} and use --in-place instead of --ordinal`;
    throw new OrdinalError('ORD_RESTORE_IN_PLACE', message, { action });
  }
  refuseUnusableData(set, claims);
}
