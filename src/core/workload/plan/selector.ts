// Caches the parsed selectors of owners, because every pod event needs them.
import type { LabelSelector } from '../../api/generated/types.ts';
import type { Labels } from '../../api/meta/label-requirement.ts';
import { selectorFromMap, selectorFromObject, type Selector } from '../../api/meta/labels.ts';

const parsed = new WeakMap<object, Selector | 'unparsable'>();

/** Returns the parsed selector, or undefined if it is absent or invalid (SS-839). */
export function parsedSelector(source: LabelSelector | undefined): Selector | undefined {
  return parseOnce(source, selectorFromObject);
}

/** Like parsedSelector, for a plain label map. An empty map gives undefined. */
export function parsedLabels(source: Labels | undefined): Selector | undefined {
  return Object.keys(source ?? {}).length === 0 ? undefined : parseOnce(source, selectorFromMap);
}

function parseOnce<T extends object>(
  source: T | undefined,
  parse: (source: T) => Selector,
): Selector | undefined {
  if (source === undefined) return undefined;
  let selector = parsed.get(source);
  if (selector === undefined) {
    selector = orUnparsable(() => parse(source));
    parsed.set(source, selector);
  }
  return selector === 'unparsable' ? undefined : selector;
}

function orUnparsable(parse: () => Selector): Selector | 'unparsable' {
  try {
    return parse();
  } catch {
    return 'unparsable';
  }
}
