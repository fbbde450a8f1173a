// The PVCs whose data no backup has, because their owner has said so.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';

/** `true`, or paths in the volume. */
export const EXCLUDE = 'ordinal.dev/exclude-from-backup';

export const isExcluded = ({ metadata }: KubernetesObject) =>
  /^\s*true\s*$/i.test(metadata.annotations?.[EXCLUDE] ?? '');
