// Restores the sets whose operator keeps records of their data and manages their members. The
// records are reset to their state in the backup, and the operator then scales the set starting
// from the backup's members.
import { randomBytes } from 'node:crypto';
import type { ConfigMap, Secret } from '../../../../core/api/generated/types.ts';
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import {
  controllerOf,
  isControlledBy,
  isTerminating,
  nameOf,
  namespacedName,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../../core/api/meta/status-error.ts';
import { ordinalSets, type AnySet, isSet } from '../../../../core/api/ordinal/any-set.ts';
import {
  dataRecordsOf,
  LAST_RESTORE,
  type DataRecords,
} from '../../../../core/api/ordinal/data-records.ts';
import {
  activeOrdinalsOf,
  memberClaimParts,
  ordinalsOf,
} from '../../../../core/api/ordinal/members.ts';
import {
  configMaps,
  persistentVolumeClaims,
  secrets,
  statefulSets,
} from '../../../../core/api/resources.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listAll } from '../../../../core/client/list-all.ts';
import { memberOf } from '../../../../core/volume-copy/plan/member.ts';
import { liveSet } from '../../../members/live-set.ts';
import type { NamespaceView } from '../../objects/namespace-view.ts';
import { operatedObjects } from '../../objects/operated-objects.ts';
import type { SetName } from '../../objects/set-name.ts';
import { isMemberClaim } from '../../objects/set-objects.ts';
import { REPLACED_DATA } from '../../plan/restore-record.ts';
import type { RestoredMember } from './restored-members.ts';

export interface OperatedSet {
  readonly stored: AnySet;
  readonly live: AnySet | undefined;
  readonly records: Required<DataRecords>;
  /** The backup's objects that belong to the set and its owner. */
  readonly objects: readonly KubernetesObject[];
}

/**
 * Returns the sets that have data records. The records describe all sets of an owner, so a set
 * counts only if its owner is among `objects`, or has no other set.
 */
export async function operatedSets(client: Client, objects: readonly KubernetesObject[]) {
  const found: OperatedSet[] = [];
  for (const stored of objects.filter(isSet).filter(controllerOf)) {
    const live = await liveSet(client, stored);
    const records = dataRecordsOf(live ?? stored);
    if (!records) continue;
    const owner = objects.find((object) => isControlledBy(stored, object));
    if (owner) found.push({ stored, live, records, objects: operatedObjects(objects, owner) });
    else if (live && (await isOnlySetOfOwner(client, live)))
      found.push({ stored, live, records, objects });
  }
  return found;
}

const resourceOf = (set: AnySet) => (set.kind === ordinalSets.kind ? ordinalSets : statefulSets);

async function isOnlySetOfOwner(client: Client, set: AnySet): Promise<boolean> {
  const owner = controllerOf(set);
  const api = client.resource<AnySet>(resourceOf(set));
  const { items } = await listAll(api, { namespace: namespaceOf(set) });
  return !!owner && items.filter((item) => controllerOf(item)?.uid === owner.uid).length === 1;
}

/** True if the set has data records, and this ordinal is the only member of its owner. */
export async function isOnlyOperatedMember(client: Client, named: SetName, ordinal: number) {
  const live = await liveSet(client, { metadata: named });
  if (!live || !dataRecordsOf(live) || ordinalsOf(live).join() !== `${ordinal}`) return false;
  return await isOnlySetOfOwner(client, live);
}

/** The members that have joined since the backup. They would bring the newer data back. */
export function surplusMembers(
  { stored, live: set }: OperatedSet,
  { view, members }: { view: NamespaceView; members: readonly RestoredMember[] },
): RestoredMember[] {
  if (!set) return [];
  const added = activeOrdinalsOf(set).filter((ordinal) => !ordinalsOf(stored).includes(ordinal));
  return added.flatMap((ordinal) => {
    const name = `${nameOf(set)}-${ordinal}`;
    if (members.some(({ member }) => member.name === name)) return [];
    const member = memberOf(
      set,
      ordinal,
      view.pods.find((pod) => nameOf(pod) === name),
    );
    // A Terminating PVC can no longer be backed up, so it is included only if an interrupted run
    // has already stored its data.
    const surplus = view.claims
      .filter((claim) => memberClaimParts(nameOf(claim), set)?.ordinal === String(ordinal))
      .filter(
        (claim) => !isTerminating(claim) || REPLACED_DATA in (claim.metadata.annotations ?? {}),
      );
    return {
      set,
      workloads: [set],
      member,
      isActive: true,
      volumes: [],
      surplus,
      unfinished: undefined,
    };
  });
}

const annotate = (annotations: object) =>
  ({ type: 'merge', body: { metadata: { annotations } } }) as const;

/** Resets the data records on these PVCs of the set. `claims` are the backup's objects. */
export async function restoreClaimRecords(
  client: Client,
  set: AnySet,
  claims: readonly KubernetesObject[],
): Promise<void> {
  const keys = dataRecordsOf(set)?.claimAnnotations ?? [];
  if (keys.length === 0) return;
  for (const claim of claims) {
    const values = keys.map((key) => [key, claim.metadata.annotations?.[key] ?? null] as const);
    await client
      .resource(persistentVolumeClaims)
      .patch(namespacedName(claim), annotate(Object.fromEntries(values)))
      .catch(ignoring(isNotFound));
  }
}

/**
 * Resets the operator's data records to their state in the backup. Call it while no member runs.
 */
export async function restoreDataRecords(client: Client, operated: OperatedSet): Promise<void> {
  const { stored, live, records, objects } = operated;
  const claims = objects.filter(isClaim).filter((claim) => isMemberClaim(claim, stored));
  await restoreClaimRecords(client, live ?? stored, claims);
  for (const [target, fallbacks] of Object.entries(records.objects)) {
    await restoreObjectData(client, operated, [target, ...fallbacks]);
  }
  if (!live) return;
  await client
    .resource<AnySet>(resourceOf(live))
    .patch(namespacedName(live), annotate({ [LAST_RESTORE]: randomBytes(8).toString('hex') }));
}

/**
 * Overwrites the data of the ConfigMap or Secret `sources[0]` with that of the first of `sources`
 * that the backup has.
 */
async function restoreObjectData(
  client: Client,
  { stored, objects }: OperatedSet,
  sources: readonly string[],
) {
  const [kind, name = ''] = sources[0]?.split('/') ?? [];
  const resource = [configMaps, secrets].find((definition) => definition.kind === kind);
  const [source] = sources.flatMap((title) =>
    objects.filter((object) => object.kind === kind && `${kind}/${nameOf(object)}` === title),
  );
  if (!resource || !source) return;
  const api = client.resource<ConfigMap | Secret>(resource);
  const place = { namespace: namespaceOf(stored), name };
  const present = await api.get(place).catch(ignoring(isNotFound));
  // The object must have a label of the set, so that an annotation cannot make the restore
  // overwrite another application's object.
  const selector = Object.entries(stored.spec?.selector?.matchLabels ?? {});
  if (!selector.some(([key, value]) => present?.metadata.labels?.[key] === value)) return;
  const body = [{ op: 'add', path: '/data', value: (source as ConfigMap).data ?? {} }];
  await api.patch(place, { type: 'json', body });
}
