// Converts an explicit list of ordinals to a set's spec, for operators.
import type { AnySetSpec } from './any-set.ts';

/** Returns the `replicas` and `ordinals` that give a set exactly the chosen ordinals. */
export function withOrdinals(chosen: Iterable<number>): Pick<AnySetSpec, 'replicas' | 'ordinals'> {
  const ordinals = [...new Set(chosen)].sort((a, b) => a - b);
  const removed = ordinals.flatMap((ordinal, index) => {
    const from = (ordinals[index - 1] ?? -1) + 1;
    return from < ordinal ? [`${from}-${ordinal - 1}`] : [];
  });
  return { replicas: ordinals.length, ordinals: { removed } };
}
