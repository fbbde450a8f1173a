// The PVCs whose data is excluded from all backups at their owner's request.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';

/**
 * The annotation that excludes a PVC's data. Its value is `true`, or a list of paths in the volume.
 */
export const EXCLUDE_ANNOTATION = 'ordinal.dev/exclude-from-backup';

export const isExcluded = ({ metadata }: KubernetesObject) =>
  /^\s*true\s*$/i.test(metadata.annotations?.[EXCLUDE_ANNOTATION] ?? '');
