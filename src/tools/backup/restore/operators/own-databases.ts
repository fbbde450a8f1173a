// What a restore has to know about Ordinal's own MongoDB and Cassandra. Pure.
import type { ConfigMap } from '../../../../core/api/generated/types.ts';
import { apiGroupOf } from '../../../../core/api/meta/group-kind.ts';
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { DATABASES_GROUP } from '../../../../core/api/ordinal/operator-names.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';

// The operators write these annotations: the first on a set, and the others on its PVCs.
const SUPPORTED_FCVS = `${DATABASES_GROUP}/supported-fcvs`;
const FCV = `${DATABASES_GROUP}/feature-compatibility-version`;
const REPLICA_SET_ID = `${DATABASES_GROUP}/replica-set-id`;

export interface OwnDatabase extends KubernetesObject {
  readonly spec?: { readonly tls?: { readonly secretName?: string } };
  readonly status?: { readonly highestTerm?: number };
}

const isOwnDatabase = (object: KubernetesObject): object is OwnDatabase =>
  apiGroupOf(object) === DATABASES_GROUP;

export const UNKNOWN_TERM =
  'its last election term is unknown, so restart the clients that are still running: drivers refuse a primary with a lower term than they have seen';

const userCertificateOf = (object: KubernetesObject) =>
  isOwnDatabase(object) ? object.spec?.tls?.secretName : undefined;

/** The user's certificate has the names of the original, so a copy uses the operator's CA. */
export function withOperatorCa<T extends KubernetesObject>(object: T): T {
  if (!isOwnDatabase(object) || !object.spec?.tls) return object;
  const { secretName: _original, ...tls } = object.spec.tls;
  return { ...object, spec: { ...object.spec, tls } };
}

export function operatorCaText(object: KubernetesObject): string[] {
  const secretName = userCertificateOf(object);
  if (secretName === undefined) return [];
  return [
    `its clients need the CA in ConfigMap ${nameOf(object)}-ca, because the certificate in Secret ${secretName} is for the original`,
  ];
}

/** Adds what the user has to know when a restore creates a database. */
export function withDatabaseCaveat(wanted: ObjectToRestore, isCopy: boolean): ObjectToRestore {
  const { object } = wanted;
  if (!isOwnDatabase(object)) return wanted;
  const isMongodb = object.kind === 'MongoDB';
  const ofCopy = `it has the original's ${isMongodb ? 'passwords and keyfile' : 'password'}, so whoever may read its Secrets can log in to the original`;
  const caveat = isCopy ? ofCopy : isMongodb && UNKNOWN_TERM;
  return caveat ? { ...wanted, caveat: [wanted.caveat ?? [], caveat].flat().join('; ') } : wanted;
}

const annotationsOf = (objects: readonly KubernetesObject[], key: string) =>
  objects.flatMap(({ metadata }) => metadata.annotations?.[key] ?? []);

/** Says why the MongoDB of a live set could not start on the data of these PVCs of a backup. */
export function fcvObstacle(set: KubernetesObject, claims: readonly KubernetesObject[]) {
  const supported = set.metadata.annotations?.[SUPPORTED_FCVS];
  if (!supported) return undefined;
  // An FCV that was being changed is written as `7.0/8.0`.
  const fcv = annotationsOf(claims, FCV).find((text) =>
    text.split('/').some((part) => !supported.split(',').includes(part)),
  );
  if (fcv === undefined) return undefined;
  return {
    reason: `the data of the backup has the feature compatibility version ${fcv}, but the version of MongoDB ${nameOf(set)} opens only ${supported.replaceAll(',', ', ')}`,
    action: `set its spec.version to ${fcv.split('/').at(-1)}, remove spec.featureCompatibilityVersion, and run this command again, even if the MongoDB reports IncompatibleVersion`,
  };
}

/**
 * What identifies the database that these objects belong to: the ID of MongoDB's replica set on
 * PVCs, and the host IDs of Cassandra in the ConfigMap of its ring.
 */
export function identitiesIn(objects: readonly KubernetesObject[]): string[] {
  const hostIds = objects.flatMap(
    (object) => (object as ConfigMap).data?.['host-ids']?.split('\n') ?? [],
  );
  return [...annotationsOf(objects, REPLICA_SET_ID), ...hostIds.filter(Boolean)];
}
