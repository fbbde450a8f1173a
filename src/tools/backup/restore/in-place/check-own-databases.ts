// Checks, before anything is stopped, that a running MongoDB or Cassandra can use a backup's data.
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import {
  keyOf,
  nameOf,
  namespacedName,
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
import type { MongoDB } from '../../../databases/mongodb/blocked-hosts.ts';
import { owningDatabaseOf } from '../../../members/plan/databases-of-set.ts';
import { isMemberClaim } from '../../objects/set-objects.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import {
  fcvObstacle,
  identitiesIn,
  UNKNOWN_TERM,
  type OwnDatabase,
} from '../operators/own-databases.ts';
import type { OperatedSet } from './operated-sets.ts';

/** The owner of a MongoDB's set. Undefined if it is gone, or the user may not read it. */
export async function readMongodb(client: Client, set: AnySet) {
  const { apiVersion, name = '' } = owningDatabaseOf(set) ?? {};
  const path = `/apis/${apiVersion}/namespaces/${namespaceOf(set)}/mongodbs/${encodeURIComponent(name)}`;
  const reading = client.transport.request({ method: 'GET', path });
  return (await reading.catch(ignoring(isNotFoundOrForbidden))) as
    | (OwnDatabase & MongoDB)
    | undefined;
}

function refuseFcv(set: AnySet, claims: readonly KubernetesObject[]): void {
  const obstacle = fcvObstacle(set, claims);
  if (!obstacle) return;
  throw new OrdinalError('ORD_RESTORE_IN_PLACE', obstacle.reason, { action: obstacle.action });
}

/** For a restore of all members. */
export async function checkDatabase(
  client: Client,
  { stored, live, objects }: OperatedSet,
  { warn }: OperationContext,
): Promise<void> {
  const owner = owningDatabaseOf(live ?? stored);
  if (owner?.kind !== 'MongoDB') return;
  const claims = objects.filter(isClaim).filter((claim) => isMemberClaim(claim, stored));
  if (live) refuseFcv(live, claims);
  if ((await readMongodb(client, live ?? stored))?.status?.highestTerm === undefined)
    warn(`MongoDB ${owner.name}: ${UNKNOWN_TERM}`);
}

/** For a restore of one member, whose PVCs in the backup are `claims`. */
export async function checkMember(
  client: Client,
  set: AnySet,
  { backup, claims }: { backup: ReadBackup; claims: readonly KubernetesObject[] },
): Promise<void> {
  const owner = owningDatabaseOf(set);
  if (!owner) return;
  const namespace = namespaceOf(set);
  const ring = { metadata: { namespace, name: `${owner.name}-ring` } };
  const isRing = (object: KubernetesObject) =>
    object.kind === 'ConfigMap' && keyOf(object) === keyOf(ring);
  const liveRing = await client
    .resource(configMaps)
    .get(namespacedName(ring))
    .catch(ignoring(isNotFoundOrForbidden));
  const { items } = await listAll(client.resource(persistentVolumeClaims), { namespace });
  const others = items.filter(
    (item) => isMemberClaim(item, set) && !claims.some((claim) => nameOf(claim) === nameOf(item)),
  );
  const then = identitiesIn([...claims, ...backup.objects.filter(isRing)]);
  const now = identitiesIn([...others, ...(liveRing ? [liveRing] : [])]);
  if (then.length > 0 && now.length > 0 && !then.some((id) => now.includes(id))) {
    const message = `the backup ${backup.name} is of an earlier ${owner.kind} ${owner.name}, so one member with its data could not join the others`;
    const action = `to return all members to that backup, name ${owner.kind.toLowerCase()}/${owner.name} and use --in-place instead of --ordinal`;
    throw new OrdinalError('ORD_RESTORE_IN_PLACE', message, { action });
  }
  refuseFcv(set, claims);
}
