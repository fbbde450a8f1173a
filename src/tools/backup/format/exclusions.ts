// The annotation that leaves a PVC's data, or some of its paths, out of backups. Pure.
import { keyOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { EXCLUDE_ANNOTATION, isExcluded } from '../plan/excluded-claims.ts';

/**
 * A valid excluded path. Quotes and wildcards are refused, because paths are inserted into shell
 * scripts and patterns.
 */
const PATH = /^(\/[^/'"*?[\]\\$\p{Cc}]+)+\/?$/u;

/**
 * Returns the paths that the PVC's annotation excludes, relative to the root of the volume. Throws
 * OrdinalError `ORD_VOLUME_DATA`.
 */
export function excludedPaths(claim: KubernetesObject): string[] {
  const text = claim.metadata.annotations?.[EXCLUDE_ANNOTATION]?.trim() ?? '';
  if (isExcluded(claim) || /^false$/i.test(text)) return [];
  const paths = text.split(/[,\n]/).flatMap((path) => path.trim() || []);
  const wrong = paths.find((path) => !PATH.test(path) || /\/\.\.?(\/|$)/.test(path));
  if (wrong === undefined) return paths.map((path) => path.replaceAll(/^\/|\/$/g, ''));
  const message = `the annotation ${EXCLUDE_ANNOTATION} of PVC ${keyOf(claim)} has the invalid path ${JSON.stringify(wrong)}`;
  const action =
    'set it to "true", or to paths in the volume without wildcards, such as "/cache,/logs/debug.log"';
  throw new OrdinalError('ORD_VOLUME_DATA', message, { action });
}
