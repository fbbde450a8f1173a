// `ordinal restore SOURCE ingress/front`: creates one missing object. It never overwrites, touches
// no volume and stops no pod.
import type { OwnerReference } from '../../../../core/api/generated/types.ts';
import { groupKindOf, isVolume } from '../../../../core/api/meta/group-kind.ts';
import {
  titleOf,
  controllerOf,
  isTerminating,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { RESTORING_ANNOTATION } from '../../../../core/api/ordinal/restore-marks.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { commandOf, quoted } from '../../../../core/base/pure/command.ts';
import type { Client } from '../../../../core/client/client.ts';
import { operationContextOf } from '../../../../core/volume-copy/operation-context.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import { ENCRYPTED_SUFFIX, isEncrypted, OBJECTS_FILE } from '../../format/backup-format.ts';
import { accountOfToken } from '../../objects/stored-objects.ts';
import {
  commandFor,
  isOfCustomKind,
  namespaceArguments,
  wordOf,
} from '../creation/missing-objects.ts';
import { RestoreQueue } from '../creation/restore-queue.ts';
import type { RestoreResult } from '../creation/restore-result.ts';
import { refuseTerminatingNamespace } from '../live/terminating-namespace.ts';
import { objectCreator } from '../objects/create-objects.ts';
import { existenceIn, liveObjectReader } from '../objects/live-object.ts';
import { selectObjects, type ObjectToRestore } from '../objects/restore-selection.ts';
import type { RestoreOptions } from '../request/restore-options.ts';
import { differingFields } from './differences.ts';
import { controlledError } from './find-stored-object.ts';
import type { StoredObject } from './named-object.ts';

interface ObjectPlan {
  readonly wanted: ObjectToRestore;
  /** Present if the object is not created, because it exists. */
  readonly existing?: RestoreResult['existing'];
}

/** Changes nothing. Throws OrdinalError, such as `ORD_RESTORE_OWNED`. */
export async function planObject(
  client: Client,
  stored: StoredObject,
  options: RestoreOptions,
): Promise<ObjectPlan> {
  const { backup, object } = stored;
  const owner = controllerOf(object);
  if (owner) throw controlledError(object, owner);
  const [wanted] = selectObjects({ ...backup, objects: [object] }, { set: undefined });
  const refusal = wanted?.obstacle ?? wanted?.skipped?.reason;
  if (!wanted || refusal)
    throw new OrdinalError('ORD_RESTORE', `${titleOf(object)} is not created: ${refusal}`);
  if (namespaceOf(object) !== '') await refuseTerminatingNamespace(client, namespaceOf(object));
  const live = await liveObjectReader(client)(object);
  if (!live) await refuseTokenWithoutAccount(client, stored, options);
  // A run that was killed has left its mark, and this one completes the object.
  if (!live || live.metadata.annotations?.[RESTORING_ANNOTATION] === backup.name) return { wanted };
  return { wanted, existing: describeExisting(live, stored, options) };
}

/** Kubernetes deletes such a Secret at once. */
async function refuseTokenWithoutAccount(
  client: Client,
  { backup, object }: StoredObject,
  options: RestoreOptions,
): Promise<void> {
  const name = accountOfToken(object);
  if (name === undefined) return;
  const metadata = { namespace: namespaceOf(object), name };
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata };
  if ((await existenceIn(client)(account)) !== false) return;
  const message = `${titleOf(object)} is not created, because it is a token of ${titleOf(account)}, which does not exist`;
  const isStored = backup.objects.some((other) => titleOf(other) === titleOf(account));
  const action = isStored
    ? `restore that account first, with ${quoted(commandFor({ backup, options }, account))}`
    : 'create that account first';
  throw new OrdinalError('ORD_RESTORE', message, { action });
}

export async function restoreObject(
  client: Client,
  stored: StoredObject,
  options: RestoreOptions,
): Promise<RestoreResult> {
  const work = operationContextOf(options);
  const { backup } = stored;
  const { wanted, existing } = await planObject(client, stored, options);
  const { object, caveat } = wanted;
  const result = { backup: backup.name, object: titleOf(object), volumes: 0, toApplyAgain: [] };
  const unchanged = { ...result, made: 0, kept: 1, hasWritten: false };
  if (existing) return { ...unchanged, existing };
  const owners = await remainingOwners(client, object);
  const maker = objectCreator(client, { backup: backup.name, owners, warn: work.warn });
  const queue = new RestoreQueue({ client, maker }, [wanted], work);
  await queue.create([object]);
  await queue.finish();
  const reason = queue.left.get(object);
  if (reason) {
    const action = 'remove the cause, and run the same command again';
    throw new OrdinalError('ORD_RESTORE', `${titleOf(object)} was not restored: ${reason}`, {
      action,
    });
  }
  // Somebody else has created it meanwhile.
  if (!maker.hasWritten) return unchanged;
  if (caveat) work.warn(`${titleOf(object)} was created, but ${caveat}`);
  return { ...result, made: 1, kept: 0, hasWritten: true };
}

/** The garbage collector would delete an object whose owner is gone, so only these are kept. */
async function remainingOwners(client: Client, object: KubernetesObject) {
  const readLive = liveObjectReader(client);
  const owners: OwnerReference[] = [];
  for (const owner of object.metadata.ownerReferences ?? []) {
    const metadata = { namespace: namespaceOf(object), name: owner.name };
    const live = await readLive({ ...owner, metadata }).catch(() => undefined);
    if (live && uidOf(live) === owner.uid && !isTerminating(live)) owners.push(owner);
  }
  return owners;
}

function describeExisting(live: KubernetesObject, stored: StoredObject, options: RestoreOptions) {
  if (isTerminating(live)) {
    const finalizers = live.metadata.finalizers?.join(', ');
    return {
      state: `is still being deleted${finalizers ? `, and waits for its finalizers ${finalizers}` : ''}`,
      advice: 'run the command again when it is gone',
    };
  }
  const fields = differingFields(live, stored.object);
  if (fields.length === 0)
    return {
      state: 'exists, and is the same as in the backup',
      advice: 'for an earlier version, add the name of an older backup to the source',
    };
  return {
    state: `exists, and differs from the backup in ${abbreviatedList(fields)}`,
    advice: adviceToReplace(stored, options),
  };
}

function adviceToReplace({ backup, object }: StoredObject, options: RestoreOptions): string {
  const file = isEncrypted(backup.info)
    ? `${OBJECTS_FILE}${ENCRYPTED_SUFFIX}, which age decrypts`
    : OBJECTS_FILE;
  const place = `the stored one is in the backup's file ${file}`;
  const mayHoldData =
    isVolume(object) ||
    isOfCustomKind(object) ||
    groupKindOf(object) === 'apiextensions.k8s.io/CustomResourceDefinition';
  if (mayHoldData)
    return `${place}. Apply it from there, because deleting a ${object.kind} can delete data`;
  // Any object may own a PVC.
  const target = [wordOf(object), ...namespaceArguments(object)];
  const remove = commandOf('kubectl', 'delete', ...target, '--cascade=orphan');
  return `${place}. To replace the present one, which is then lost, run ${quoted(remove, commandFor({ backup, options }, object))}`;
}
