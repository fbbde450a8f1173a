// The restic-related names that a cluster's administrator has to know.

export const RESTIC = 'restic:';
export const isRestic = (location: string) => location.startsWith(RESTIC);

export const RESTIC_IMAGE = 'docker.io/restic/restic:0.18.1';
/** The labels of pods that run restic, so that a NetworkPolicy can let them reach the storage. */
export const RESTIC_LABELS = { 'ordinal.dev/restic': 'true' };
/** A Secret or a ServiceAccount with which a namespace reaches its own repository. */
export const NAMESPACE_ACCESS_NAME = 'ordinal-restic';
