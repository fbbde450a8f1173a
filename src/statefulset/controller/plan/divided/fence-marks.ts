// The two ways in which a user marks a cluster as fenced (OS-704): a field in the spec, and an
// annotation, which the next apply of the manifest leaves alone.
import { type AnySet, ORDINAL_GROUP } from '../../../../core/api/ordinal/any-set.ts';
import { clusterSpecOf } from './observation.ts';

/** The names of the fenced clusters, separated by commas. */
export const FENCED_CLUSTERS_ANNOTATION = `${ORDINAL_GROUP}/fenced`;

export const annotatedFences = ({ metadata }: AnySet): string[] =>
  (metadata.annotations?.[FENCED_CLUSTERS_ANNOTATION] ?? '')
    .split(',')
    .map((name) => name.trim())
    .filter(Boolean);

export const isMarkedFenced = (set: AnySet, context: string): boolean =>
  clusterSpecOf(set, context)?.fenced === true || annotatedFences(set).includes(context);
