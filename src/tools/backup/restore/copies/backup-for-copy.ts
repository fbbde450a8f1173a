// Presents the backup of an application as if it had been taken of its copy in another namespace,
// so that a refresh is an ordinary restore in place of that copy. Pure.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { groupKindOf, isClaim } from '../../../../core/api/meta/group-kind.ts';
import {
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { type AnySet, isSet } from '../../../../core/api/ordinal/any-set.ts';
import { dataRecordsOf } from '../../../../core/api/ordinal/data-records.ts';
import {
  activeOrdinalsOf,
  claimNames,
  isBeyondReplicas,
  memberClaimParts,
  podNameOf,
} from '../../../../core/api/ordinal/members.ts';
import { operatedKind, stepsFor } from '../../../databases/databases.ts';
import { type RecordRules } from '../../../databases/steps.ts';
import { isCoordinationRecord } from '../../../members/plan/coordination-record.ts';
import { owningDatabaseOf } from '../../../members/plan/databases-of-set.ts';
import { claimWorkloads } from '../../objects/claim-workloads.ts';
import { subjectObjects } from '../../objects/named-objects.ts';
import { inNamespace, renameSet } from '../../objects/renamed-objects.ts';
import type { SetName } from '../../objects/set-name.ts';
import { ordinalInName } from '../../objects/set-objects.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { workloadKeyOf } from '../claims/unmounted-claims.ts';

/** What the namespace of the copy has now. */
interface PresentCopy {
  readonly workloads: readonly KubernetesObject[];
  readonly claims: readonly PersistentVolumeClaim[];
}

/** The sets and Deployments among `objects` that use one of the PVCs. */
export const serversUsing = (claims: readonly string[], objects: readonly KubernetesObject[]) =>
  claimWorkloads(claims, { live: objects, stored: [], pods: [] }).filter(
    ({ object }) => isSet(object) || groupKindOf(object) === 'apps/Deployment',
  );

/**
 * Sorts out the PVCs and workloads of the original that the copy does without. A workload that the
 * copy lacks is `missing` only if it has left PVCs behind that nothing else uses.
 */
export function partsOfCopy(stored: readonly KubernetesObject[], copy: PresentCopy) {
  const names = stored.filter(isClaim).map(nameOf);
  const exists = (claim: string) => copy.claims.some((other) => nameOf(other) === claim);
  const isAbandoned = (claim: string) =>
    exists(claim) && serversUsing([claim], copy.workloads).length === 0;
  const liveOf = (object: KubernetesObject) =>
    copy.workloads.find((other) => workloadKeyOf(other) === workloadKeyOf(object));
  const users = claimWorkloads(names, { live: [], stored, pods: [] });
  const missing = serversUsing(names, stored)
    .filter(({ object, claims }) => !liveOf(object) && claims.some(isAbandoned))
    .map(({ object }) => object);
  const isNeeded = (claim: string) =>
    users.some(({ object, claims }) => {
      const live = liveOf(object);
      return (
        claims.includes(claim) && (live ? !isSurplusClaim(claim, live) : missing.includes(object))
      );
    });
  const absent = users
    .map(({ object }) => object)
    .filter((object) => object.kind !== 'Pod' && !liveOf(object) && !missing.includes(object));
  const unused = stored.filter(
    (object) => isClaim(object) && !exists(nameOf(object)) && !isNeeded(nameOf(object)),
  );
  return { missing, leftOut: [...absent, ...unused] };
}

/**
 * True for the PVC of a member that the copy will not start. Operators with data records start all
 * members of the backup, unless the data names only the original's members.
 */
function isSurplusClaim(claim: string, live: KubernetesObject): boolean {
  const keepsItsSize = operatedKind(owningDatabaseOf(live)?.kind)?.copyKeepsItsSize;
  if (!isSet(live) || (dataRecordsOf(live) && !keepsItsSize)) return false;
  const parts = memberClaimParts(claim, live);
  return !!parts && isBeyondReplicas(live, Number(parts.ordinal));
}

/** The backup of one set, as if that had had another name. Its other objects are dropped. */
export function withSetName(backup: ReadBackup, subject: SetName, name: string): ReadBackup {
  const stored = subjectObjects(backup.objects, subject);
  const objects = renameSet(stored, { set: stored.find(isSet)!, name });
  const claims = new Map(
    stored.flatMap((object, index) =>
      isClaim(object) ? [[keyOf(object), objects[index]!] as const] : [],
    ),
  );
  const claimsWithoutData = (backup.info.claimsWithoutData ?? [])
    .flatMap((key) => claims.get(key) ?? [])
    .map(keyOf);
  const volumes = backup.volumes.flatMap((files) => {
    const claim = claims.get(`${files.namespace}/${files.claim}`);
    return claim ? { ...files, claim: nameOf(claim) } : [];
  });
  return { ...backup, info: { ...backup.info, claimsWithoutData }, objects, volumes };
}

export function backupForCopy(
  { backup, subject }: { readonly backup: ReadBackup; readonly subject: SetName },
  { namespace, workloads }: Pick<PresentCopy, 'workloads'> & { readonly namespace: string },
): ReadBackup {
  const { claimsWithoutData = [], volumes = [] } = backup.info;
  const prefix = `${subject.namespace}/`;
  const moved = (key: string) =>
    key.startsWith(prefix) ? [`${namespace}/${key.slice(prefix.length)}`] : [];
  const near = backup.objects.filter((object) => namespaceOf(object) === subject.namespace);
  const forCopy: ReadBackup = {
    ...backup,
    info: {
      ...backup.info,
      ...(backup.info.set && { set: moved(backup.info.set)[0] ?? backup.info.set }),
      claimsWithoutData: claimsWithoutData.flatMap(moved),
      volumes: volumes.flatMap((record) =>
        moved(record.claim).map((claim) => ({ ...record, claim })),
      ),
    },
    objects: inNamespace(near, namespace).map((object) =>
      isClaim(object) ? withClassOfCopy(object, workloads) : object,
    ),
    volumes: backup.volumes
      .filter((files) => files.namespace === subject.namespace)
      .map((files) => ({ ...files, namespace })),
  };
  return workloads.filter(isSet).reduce(withDataOfLeader, forCopy);
}

/**
 * A smaller copy may have none of the members that had every acknowledged write. Its first member
 * then gets the volumes of the leader, and takes its place in the coordination record.
 */
function withDataOfLeader(backup: ReadBackup, set: AnySet): ReadBackup {
  return stepsFor('records').reduce((sofar, rules) => withLeaderFirst(sofar, set, rules), backup);
}

function withLeaderFirst(backup: ReadBackup, set: AnySet, rules: RecordRules): ReadBackup {
  const record = backup.objects.find(
    (object) =>
      rules.membersWithAllWrites(object).length > 0 && isCoordinationRecord(object, [set]),
  );
  const current = (record ? rules.membersWithAllWrites(record) : []).map((pod) =>
    Number(ordinalInName(pod, nameOf(set))),
  );
  const running = activeOrdinalsOf(set);
  const [leader] = current;
  const [first] = running;
  if (!record || leader === undefined || first === undefined) return backup;
  if (current.some((ordinal) => running.includes(ordinal))) return backup;
  const from = claimNames(set, leader);
  const to = claimNames(set, first);
  const given = backup.volumes.flatMap((files) => {
    const claim = to[from.indexOf(files.claim)];
    return claim ? { ...files, claim } : [];
  });
  const annotations = rules.annotationsForOnly(podNameOf(set, first));
  const changed = { ...record, metadata: { ...record.metadata, annotations } };
  return {
    ...backup,
    objects: backup.objects.map((object) => (object === record ? changed : object)),
    volumes: backup.volumes.map(
      (files) => given.find(({ claim }) => claim === files.claim) ?? files,
    ),
  };
}

/** If the restore has to create the PVC, it belongs in the storage that the copy's set asks for. */
function withClassOfCopy(claim: PersistentVolumeClaim, workloads: readonly KubernetesObject[]) {
  for (const set of workloads.filter(isSet)) {
    const name = memberClaimParts(nameOf(claim), set)?.template;
    const template = set.spec?.volumeClaimTemplates?.find(
      (claimTemplate) => nameOf(claimTemplate) === name,
    );
    const { storageClassName, volumeAttributesClassName, selector } = template?.spec ?? {};
    if (template)
      return {
        ...claim,
        spec: { ...claim.spec, storageClassName, volumeAttributesClassName, selector },
      };
  }
  return claim;
}
