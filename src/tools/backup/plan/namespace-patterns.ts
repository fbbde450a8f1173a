// Patterns of namespaces, such as `pr-*`, in which `*` stands for any characters.
import { matchesGlob } from '../../../core/base/pure/globs.ts';

export const isPattern = (word: string) => word.includes('*');

/** Cluster-scoped objects have an empty namespace, which no wildcard matches. */
export const matchesNamespace = (pattern: string, namespace: string): boolean =>
  namespace === '' ? pattern === '' : matchesGlob(namespace, pattern);

export const matchesAnyNamespace = (patterns: readonly string[] | undefined, namespace: string) =>
  patterns?.some((pattern) => matchesNamespace(pattern, namespace)) === true;
