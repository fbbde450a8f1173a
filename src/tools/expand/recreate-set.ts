// Deletes a StatefulSet without its pods and PVCs, and creates it again with a larger claim
// template. From before the deletion until all is restored, a ConfigMap holds the set, so that the
// next command can finish after a kill at any moment.
import type { ConfigMap, PersistentVolumeClaim } from '../../core/api/generated/types.ts';
import { jsonEqual } from '../../core/api/meta/json-equal.ts';
import {
  isObserved,
  isTerminating,
  nameOf,
  namespacedName,
  namespaceOf,
  uidOf,
} from '../../core/api/meta/object.ts';
import {
  ignoring,
  isAlreadyExists,
  isInvalid,
  isNotFound,
  isNotFoundOrConflict,
} from '../../core/api/meta/status-error.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { FIRST_UID_ANNOTATION, firstUidMark } from '../../core/api/ordinal/first-uid.ts';
import { claimNames, runningOrdinalsOf } from '../../core/api/ordinal/members.ts';
import { configMaps } from '../../core/api/resources.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { quotedCommand } from '../../core/base/pure/command.ts';
import type { Client } from '../../core/client/client.ts';
import { poll } from '../../core/client/poll.ts';
import { isClaimOwnedBy, transferClaimOwnership } from '../../core/workload/claim-ownership.ts';
import type { ExpandOptions } from './expand-options.ts';
import { returnFields } from './patch-size.ts';
import {
  recordConfigMap,
  recordedClaims,
  recordIn,
  recordNameOf,
  recreatedSet,
  type ExpansionRecord,
} from './plan/expansion-record.ts';
import type { Expansion } from './plan/expansion.ts';
import { EXPAND_MANAGER, hasOurFields } from './plan/field-managers.ts';
import { listClaims, refusal, setApiOf } from './read-expansion.ts';

/** The set is absent for this long, and one request. */
const GONE_POLL_MS = 200;
/** The deletion gets at least this long, because a short timeout would leave the set absent. */
const DELETION_MS_MIN = 120_000;
/** A quota notices the deletion after a moment, and a webhook may be restarting. */
const CREATION = { timeoutMs: 60_000, intervalMs: GONE_POLL_MS };
/** Long enough for another replica of the controller to be elected. */
const CONTROLLER_MS_MAX = 20_000;

export interface StoredRecord extends ExpansionRecord {
  readonly stored: ConfigMap;
}

type Place = { readonly namespace: string; readonly name: string };

export const readSet = (client: Client, name: Place) =>
  setApiOf(client, 'StatefulSet').get(name).catch(ignoring(isNotFound));

/** Throws OrdinalError `ORD_EXPAND_REFUSED` if the ConfigMap cannot be understood. */
export async function readRecord(client: Client, set: Place): Promise<StoredRecord | undefined> {
  const { namespace } = set;
  const name = recordNameOf(set.name);
  const api = client.resource(configMaps);
  const stored = await api.get({ namespace, name }).catch(ignoring(isNotFound));
  const record = stored && recordIn(stored);
  if (!stored || record) return record && { ...record, stored };
  const remove = quotedCommand('kubectl', 'delete', `configmap/${name}`, '-n', namespace);
  throw refusal({
    message: `ConfigMap ${name} is not the record of an expansion that this version can read`,
    action: `finish with the version that wrote it. Or make sure that StatefulSet ${set.name} exists, and run ${remove}`,
  });
}

/** Throws a Conflict or AlreadyExists if another command has written the record meanwhile. */
async function store(client: Client, record: ExpansionRecord, earlier: StoredRecord | undefined) {
  const api = client.resource(configMaps);
  const { set, volume, size, claims } = record;
  const wanted = recordConfigMap({ set, volume, size, claims });
  const stored = earlier
    ? await api.update({ ...earlier.stored, data: wanted.data! })
    : await api.create(wanted);
  return { ...record, stored };
}

/** Leaves a record that another command has written since. */
export async function removeRecord(client: Client, { stored }: StoredRecord): Promise<void> {
  const { uid, resourceVersion } = stored.metadata;
  await client
    .resource(configMaps)
    .delete(namespacedName(stored), { preconditions: { uid, resourceVersion } })
    .catch(ignoring(isNotFoundOrConflict));
}

/**
 * Lists the PVCs when the controller has stopped making the set their owner. A PVC that got that
 * owner after the garbage collector has orphaned the others would be deleted. The PVC of a member
 * that waits for its turn gets none, so the wait ends when no further one has got it for a while.
 */
export async function claimsAfterAdoption(
  set: AnySet,
  { client, clock }: Pick<ExpandOptions, 'client' | 'clock'>,
): Promise<PersistentVolumeClaim[]> {
  const ordinals = deletesClaims(set) ? runningOrdinalsOf(set) : [];
  const names = new Set(ordinals.flatMap((ordinal) => claimNames(set, ordinal)));
  const countOwnerless = (claims: readonly PersistentVolumeClaim[]) =>
    claims.filter((one) => names.has(nameOf(one)) && !one.metadata.ownerReferences?.length).length;
  for (let earlier = Infinity; ;) {
    const { last, timedOut } = await poll(
      () => listClaims(client, namespaceOf(set)),
      (seen) => countOwnerless(seen) < earlier,
      { clock, timeoutMs: CONTROLLER_MS_MAX },
    );
    earlier = countOwnerless(last);
    if (earlier === 0 || timedOut) return last;
  }
}

const deletesClaims = ({ spec }: AnySet) =>
  spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted === 'Delete';

/**
 * Stores the set, and deletes the very version that was stored. Throws a Conflict if the set has
 * changed since it was read.
 */
export async function storeAndDelete(
  { template, size }: Expansion,
  earlier: StoredRecord | undefined,
  { client, clock }: ExpandOptions,
): Promise<StoredRecord> {
  const { set, name: volume } = template!;
  const claims = await claimsAfterAdoption(set, { client, clock });
  const owned = claims.filter((claim) => isClaimOwnedBy(claim, set));
  const record = await store(client, { set, volume, size, claims: recordedClaims(owned) }, earlier);
  const { uid, resourceVersion } = set.metadata;
  const deletion = { propagationPolicy: 'Orphan', preconditions: { uid, resourceVersion } };
  await setApiOf(client, set.kind).delete(namespacedName(set), deletion);
  return record;
}

/** Whether the set of the record is being deleted with its pods, which we never do. */
export const isDeletedByOthers = (live: AnySet) =>
  isTerminating(live) && !live.metadata.finalizers?.includes('orphan');

/**
 * Finishes the recreation of a set that has been deleted, and removes the record last. Returns the
 * set that has the name now. If somebody else has created that one, it is left as it is.
 */
export async function finishRecreation(
  begun: StoredRecord,
  options: ExpandOptions,
): Promise<AnySet> {
  const { client, warn } = options;
  const { record, successor } = await awaitDeletion(begun, options);
  let set = successor ?? (await create(record, options));
  const api = setApiOf(client, set.kind);
  if (hasOurFields(set)) {
    const annotations = { [FIRST_UID_ANNOTATION]: firstUidMark(set, record.set) };
    const body = { metadata: { uid: uidOf(set), annotations } };
    const manager = { fieldManager: EXPAND_MANAGER };
    set = await api.patch(namespacedName(set), { type: 'merge', body }, manager);
    await returnFields(api, set, record.set.metadata.managedFields);
  }
  // The policy may have been changed since, and an owner would then delete what is to be retained.
  if (deletesClaims(set) && !isTerminating(set)) {
    const namespace = namespaceOf(set);
    const claims = record.claims.map((claim) => ({ metadata: { ...claim, namespace } }));
    const warning = await transferClaimOwnership(claims, set, client);
    if (warning) warn(warning);
  }
  await removeRecord(client, record);
  return await awaitController(set, options);
}

const definitionOf = ({ spec, metadata: { labels, annotations } }: AnySet) => ({
  spec,
  labels,
  annotations,
});

async function awaitDeletion(begun: StoredRecord, options: ExpandOptions) {
  const { client, clock } = options;
  const name = namespacedName(begun.set);
  let record = begun;
  const isOld = (live: AnySet | undefined) => live && uidOf(live) === uidOf(begun.set);
  const look = async () => {
    const live = await readSet(client, name);
    // A terminating set still accepts edits, such as those of an autoscaler.
    if (live && isOld(live) && !jsonEqual(definitionOf(live), definitionOf(record.set)))
      record = await store(client, { ...record, set: live }, record);
    return live;
  };
  const timeoutMs = Math.max(options.timeoutMs, DELETION_MS_MIN);
  const waiting = { clock, timeoutMs, intervalMs: GONE_POLL_MS };
  const { last, timedOut } = await poll(look, (live) => !isOld(live), waiting);
  if (timedOut) throw unfinished(record, 'is still being deleted by the garbage collector');
  return { record, successor: last };
}

async function create(record: StoredRecord, { client, clock }: ExpandOptions): Promise<AnySet> {
  const api = setApiOf(client, 'StatefulSet');
  const wanted = recreatedSet(record);
  let failure: unknown;
  const attempt = () =>
    api
      .create(wanted, { fieldManager: EXPAND_MANAGER, fieldValidation: 'Strict' })
      .catch((error: unknown) => {
        failure = error;
        return isAlreadyExists(error) ? readSet(client, namespacedName(wanted)) : undefined;
      });
  const isSettled = (set: AnySet | undefined) => set !== undefined || isInvalid(failure);
  const { last } = await poll(attempt, isSettled, { clock, ...CREATION });
  if (!last) throw unfinished(record, `could not be created again: ${errorMessage(failure)}`);
  return last;
}

function unfinished({ set, stored }: StoredRecord, state: string): OrdinalError {
  const action = `its pods and PVCs stay, but a pod that fails is not replaced. ConfigMap ${nameOf(stored)} has its definition; run this command again`;
  return new OrdinalError('ORD_EXPAND_UNFINISHED', `StatefulSet ${nameOf(set)} ${state}`, {
    action,
  });
}

async function awaitController(set: AnySet, { client, clock, warn }: ExpandOptions) {
  const { last, timedOut } = await poll(
    () => readSet(client, namespacedName(set)),
    (seen) => !seen || isObserved(seen),
    { clock, timeoutMs: CONTROLLER_MS_MAX },
  );
  if (timedOut) warn(`the controller has not yet taken up the new StatefulSet ${nameOf(set)}`);
  return last ?? set;
}
