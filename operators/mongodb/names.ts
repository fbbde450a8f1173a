// Names, labels and ordinals. All members are in one OrdinalSet, so that one disruption budget
// protects them and the primary is updated last. The hundreds of an ordinal give the member's type.
import type { MongoDB } from './mongodb-kind.ts';

export const PORT = 27_017;
export const TLS_DIR = '/etc/mongodb-tls';
/** The same for every MongoDB, so that its data can be restored under another name. */
export const REPLICA_SET_NAME = 'rs0';
/** On all objects of a MongoDB, with its name as the value. */
export const OWNER_LABEL = 'databases.ordinal.dev/mongodb';
/** On the pod of the primary, with the value `primary`. */
export const ROLE_LABEL = 'databases.ordinal.dev/role';
/** The readiness gate that is true while a member is primary, secondary or arbiter. */
export const HEALTHY_READINESS_GATE = 'databases.ordinal.dev/in-step';
/** On a PVC: the replica set whose data it holds. */
export const REPLICA_SET_ID = 'databases.ordinal.dev/replica-set-id';
/** On a PVC: the feature compatibility version of its data. */
export const FCV = 'databases.ordinal.dev/feature-compatibility-version';
/** On the OrdinalSet: the `spec.version` of its pod template. */
export const ACCEPTED_VERSION = 'databases.ordinal.dev/version';
/** On the OrdinalSet: the FCVs that `spec.version` can open, for `ordinal restore`. */
export const SUPPORTED_FCVS = 'databases.ordinal.dev/supported-fcvs';

/** The fields of the spec that count members, in the order of their ordinals. */
const MEMBER_TYPES = ['members', 'hidden', 'delayed', 'arbiters'] as const;
const ORDINALS_PER_TYPE = 100;

export function memberType(ordinal: number) {
  return MEMBER_TYPES[Math.floor(ordinal / ORDINALS_PER_TYPE)] ?? 'members';
}

export function desiredOrdinals({ spec }: MongoDB): number[] {
  return MEMBER_TYPES.flatMap((type, typeIndex) =>
    Array.from({ length: spec[type] }, (_, index) => typeIndex * ORDINALS_PER_TYPE + index),
  );
}

export const nameOf = (mongodb: MongoDB) => mongodb.metadata.name ?? '';
export const namespaceOf = (mongodb: MongoDB) => mongodb.metadata.namespace ?? '';
export const labelsOf = (mongodb: MongoDB) => ({ [OWNER_LABEL]: nameOf(mongodb) });
export const podName = (mongodb: MongoDB, ordinal: number) => `${nameOf(mongodb)}-${ordinal}`;
export const claimName = (mongodb: MongoDB, ordinal: number) => `data-${podName(mongodb, ordinal)}`;
export const keyfileSecretName = (mongodb: MongoDB) => `${nameOf(mongodb)}-keyfile`;
export const memberKeysSecretName = (mongodb: MongoDB) => `${nameOf(mongodb)}-member-keys`;
/** The name of a Secret cannot have the capitals and underscores that a user name can. */
export const userSecretName = (mongodb: MongoDB, user: string) =>
  `${nameOf(mongodb)}-user-${user.toLowerCase().replaceAll(/[_.]/g, '-')}`;
export const memberTlsSecretName = (mongodb: MongoDB) => `${nameOf(mongodb)}-member-tls`;

/** The ordinal at the end of the name of a pod or PVC. */
export const trailingOrdinalOf = (name = '') => Number(name.split('-').at(-1));

/** Members are configured by DNS name, because the IP address changes with the pod. */
export function hostOf(mongodb: MongoDB, ordinal: number): string {
  const service = `${nameOf(mongodb)}.${namespaceOf(mongodb)}.svc.${mongodb.spec.clusterDomain}`;
  return `${podName(mongodb, ordinal)}.${service}:${PORT}`;
}

/** Returns undefined for a host that is not a pod of this MongoDB. */
export function ordinalOfHost(mongodb: MongoDB, host: string): number | undefined {
  const ordinal = Number(/^[^.]*-(\d{1,3})\./.exec(host)?.[1]);
  return hostOf(mongodb, ordinal) === host ? ordinal : undefined;
}

/** For a member that does not find itself under the name that the replica set has for it. */
export const unresolvedHostText = (mongodb: MongoDB, ordinal: number) =>
  `${podName(mongodb, ordinal)} cannot resolve its name ${hostOf(mongodb, ordinal).split(':')[0]}. ` +
  `Check that spec.clusterDomain, which is ${mongodb.spec.clusterDomain}, is the DNS domain of this cluster. ` +
  'To change it, delete the MongoDB, which keeps its PVCs, and create it again';
