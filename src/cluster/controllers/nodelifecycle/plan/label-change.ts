// Keeps the beta labels of a node in sync with their GA names.
import type { Node } from '../../../../core/api/generated/types.ts';

/** Pairs of the GA name, whose value wins, and the beta name. */
const RENAMED: readonly (readonly [string, string])[] = [
  ['kubernetes.io/os', 'beta.kubernetes.io/os'],
  ['kubernetes.io/arch', 'beta.kubernetes.io/arch'],
];

/** Returns the beta labels to set, or undefined if they already match. */
export function planLabels({ metadata }: Node): Readonly<Record<string, string>> | undefined {
  const { labels = {} } = metadata;
  const changes = RENAMED.flatMap(([name, oldName]): [string, string][] => {
    const value = labels[name];
    return value === undefined || labels[oldName] === value ? [] : [[oldName, value]];
  });
  return changes.length === 0 ? undefined : Object.fromEntries(changes);
}
