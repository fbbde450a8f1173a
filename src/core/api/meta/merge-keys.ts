// Describes how the lists and maps of built-in types merge, which the generated type model does not
// record. `mergeRule` and `retainKeysFields` are for strategic merge patches, and the other tables
// are for server-side apply (Appendix A of the API specification). By default, lists are replaced
// whole and maps are merged. The data comes from ../group-facts.ts.
import table from '../generated/merge-keys.json' with { type: 'json' };

/** How a field merges in a strategic merge patch. */
export interface MergeRule {
  /**
   * `merge` merges list items by their key, or as a set if there is no key. `replace` replaces the
   * whole list or map.
   */
  readonly strategy: 'merge' | 'replace';
  /** Member that identifies an item; the empty string for sets of scalars. */
  readonly key: string;
}

const strategies = Object.entries(table.strategies).map(([field, [strategy = '', key = '']]) => ({
  field,
  words: strategy.split(','),
  key,
}));

const rules: ReadonlyMap<string, MergeRule> = new Map(
  strategies.flatMap(({ field, words, key }): [string, MergeRule][] => {
    const strategy = (['merge', 'replace'] as const).find((word) => words.includes(word));
    return strategy ? [[field, { strategy, key }]] : [];
  }),
);

/** The strategic merge rule of a field, if it has one (API-620). */
export function mergeRule(type: string, field: string): MergeRule | undefined {
  return rules.get(`${type}.${field}`);
}

/** Fields whose patches carry `$retainKeys` (API-623); clients read this from OpenAPI. */
export const retainKeysFields: ReadonlySet<string> = new Set(
  strategies.filter(({ words }) => words.includes('retainKeys')).map(({ field }) => field),
);

/** Lists whose items server-side apply identifies by these members. */
export const associativeLists: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries(table.maps),
);

/** Values of key members that may be left out. */
export const keyDefaults: ReadonlyMap<string, string> = new Map(
  Object.entries(table.keyDefaults).flatMap(([field, values]) =>
    Object.entries(values).map(([key, value]) => [`${field}.${key}`, value] as const),
  ),
);

/** Lists of scalars that server-side apply merges as sets. */
export const listsMergedAsSets: ReadonlySet<string> = new Set(table.sets);

/** Types that are atomic in server-side apply, except at `atomicExceptions`. */
export const atomicTypes: ReadonlySet<string> = new Set(table.atomicTypes);

/** Maps server-side apply owns as a whole. */
export const atomicMaps: ReadonlySet<string> = new Set(table.atomicMaps);

/** Fields that server-side apply treats as granular although their type is atomic. */
export const atomicExceptions: ReadonlySet<string> = new Set(table.granular);
