// When a backup is partial: it is if it has any of the entries below, and for no other reason.
// Notes, warnings and a stopped member that does not return do not make it partial. Neither do
// exclusions or unbound PVCs, unless an unfinished restore is going to write such a PVC.
// A full target, a lost connection or an expired login ends the backup instead.
import {
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { qualifiedResource, type GroupResource } from '../../../core/api/meta/status-error.ts';
import type { BackupInfo, LeftOutItem, LeftOutSubject } from './backup-format.ts';

export const isPartial = ({ leftOut = [] }: BackupInfo) => leftOut.length > 0;

/**
 * The backup lacks members, because one that it had stopped did not return. It never takes the
 * place of an earlier backup.
 */
export const isCutShort = (info: BackupInfo | undefined) =>
  info?.leftOut?.some((item) => item.isCutShort) === true;

const entry = (what: string, subject: LeftOutSubject, reason: string): LeftOutItem => ({
  what,
  subject,
  reason,
});

type Named = Pick<KubernetesObject, 'kind' | 'metadata'>;

const WORDS_OF_PART = {
  volumes: 'volumes of',
  'excluded-data': 'excluded data of',
  rollout: 'rollout of',
  'undone-rollout': 'rollout of',
};

const subjectFor = (object: Named) => ({
  namespace: namespaceOf(object),
  kind: object.kind,
  name: nameOf(object),
});

/** An entry about a part of one object. As a note, it leaves the backup complete. */
export const partOf = (part: keyof typeof WORDS_OF_PART, object: Named, reason: string) =>
  entry(
    `${WORDS_OF_PART[part]} ${object.kind} ${keyOf(object)}`,
    { ...subjectFor(object), part },
    reason,
  );

const ofKind = ({ group, resource }: GroupResource) => ({ group, resource });

export const missingObjects = {
  /** The discovery of an API has failed. An API of metrics stores nothing, and gets only a note. */
  api: (version: string, reason: string) =>
    entry(`API ${version}`, version.includes('/') ? { group: version.split('/')[0]! } : {}, reason),
  /** The API server has refused to list a kind, in the cluster or in one namespace. */
  kind: (kind: GroupResource, reason: string) =>
    entry(qualifiedResource(kind), ofKind(kind), reason),
  kindIn: (kind: GroupResource, namespace: string, reason: string) =>
    entry(`${qualifiedResource(kind)} of ${namespace}`, ofKind(kind), reason),
  /** The user may list the kind only in the user's own namespace. */
  kindOutside: (kind: GroupResource, exceptIn: string, reason: string) =>
    entry(`${qualifiedResource(kind)} outside ${exceptIn}`, { ...ofKind(kind), exceptIn }, reason),
  /** Roles or RoleBindings cannot be listed, and the set has a ServiceAccount of its own. */
  rolesOf: (kind: string, account: string, reason: string) =>
    entry(`${kind}s of the ServiceAccount ${account}`, {}, reason),
  /** The pods or revisions of a set that is being updated cannot be read. */
  rollout: (set: Named, reason: string) => partOf('rollout', set, reason),
  /** The set has too many replicas, or is being or has been moved. Its own backup fails instead. */
  set: (set: Named, reason: string) =>
    entry(`${set.kind} ${keyOf(set)} and its PVCs`, { ...subjectFor(set), part: 'claims' }, reason),
  /**
   * In the backup of a cluster, the objects of a namespace are malformed, or are too large together
   * with the others. Any other backup fails instead.
   */
  namespace: (namespace: string, reason: string) =>
    entry(`all objects of the namespace ${namespace}`, { namespace }, reason),
};

/** Builds the entries about a PVC, which is given as `shop/data`. */
const ofClaim = (words: string) => (claim: string, reason: string) => {
  const [namespace = '', name = ''] = claim.split('/');
  return entry(`${words} PVC ${claim}`, { namespace, kind: 'PersistentVolumeClaim', name }, reason);
};

export const missingData = {
  /** The PVC has lost its volume, or is being deleted. */
  unusable: ofClaim('data of'),
  /**
   * The copy has failed: a snapshot, a helper pod, tar, restic, a hook or a stop has failed, the
   * PVC was replaced or is being restored, or its exclusions are invalid. Only the backup of a
   * namespace or a cluster continues after that. Any other backup fails instead.
   */
  failed: ofClaim('data of'),
  /** A member that the backup had stopped did not return, so it has stopped no further one. */
  skipped: (claim: string, reason: string): LeftOutItem => ({
    ...ofClaim('data of')(claim, reason),
    isCutShort: true,
  }),
  /**
   * Files changed while restic copied them under a running pod. The copy is stored. tar instead
   * fails if a file changes while it is being read, and otherwise only gets a warning. It is also
   * stored if the data and the log of a database have separate snapshots.
   */
  consistency: ofClaim('a consistent copy of'),
  /**
   * A Redis has keys only in its memory, and was not made to save them, or what a hook or a save
   * has written could not be flushed before the snapshot. The volume is stored.
   */
  writes: ofClaim('the latest writes of'),
  /** restic could not read all files. The others are stored. */
  someFiles: ofClaim('some files of'),
  /**
   * A running database that always writes files was seen to have none on its PVC, or to have a
   * part of them elsewhere, and its workload does not accept that by its annotation. The volume is
   * stored. A guess only warns.
   */
  database: ofClaim('the database of'),
};

/** A known database of this workload is on a lasting volume that is no PVC, such as a hostPath. */
export const missingDatabaseOf = (
  workload: Named,
  details: Required<Pick<LeftOutItem, 'reason' | 'scopes'>>,
): LeftOutItem => ({
  what: `the database of ${workload.kind} ${keyOf(workload)}`,
  subject: subjectFor(workload),
  ...details,
});
