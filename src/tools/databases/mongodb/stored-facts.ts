// What Ordinal's operator notes about the data of a MongoDB. Pure.
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { DATABASES_GROUP } from '../../../core/api/ordinal/operator-names.ts';

// The operator writes these annotations: the first on a set, and the others on its PVCs.
const SUPPORTED_FCVS = `${DATABASES_GROUP}/supported-fcvs`;
const FCV = `${DATABASES_GROUP}/feature-compatibility-version`;
const REPLICA_SET_ID = `${DATABASES_GROUP}/replica-set-id`;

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

export const replicaSetIdsIn = (claims: readonly KubernetesObject[]) =>
  annotationsOf(claims, REPLICA_SET_ID);
