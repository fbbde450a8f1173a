// Reports the selectors in an access review that cannot be parsed (API-1106). Ignoring such a
// selector is safe, because the review then asks about broader access. The response says which
// selectors were ignored.
import type {
  FieldSelectorRequirement,
  LabelSelectorRequirement,
  ResourceAttributes,
} from '../generated/types.ts';
import { fieldPath } from '../meta/field-errors.ts';
import { parseFieldSelector } from '../meta/field-selector.ts';
import { parseLabelSelector, validateExpression } from '../meta/labels.ts';

interface SelectorAttributes<T> {
  readonly rawSelector?: string | undefined;
  readonly requirements?: readonly T[] | undefined;
}

interface Reading<T> {
  /** Throws for an invalid selector. */
  readonly parse: (text: string) => unknown;
  readonly isKnown: (requirement: T) => boolean;
}

const ROOT = fieldPath('spec', 'resourceAttributes');

const fields: Reading<FieldSelectorRequirement> = {
  parse: parseFieldSelector,
  isKnown: ({ operator, values }) => ['In', 'NotIn'].includes(operator) && values?.length === 1,
};

const labels: Reading<LabelSelectorRequirement> = {
  parse: parseLabelSelector,
  isKnown: (requirement) => validateExpression(requirement, ROOT).length === 0,
};

/** The message about ignored selectors, or the empty string if there are none. */
export function ignoredSelectors({ fieldSelector, labelSelector }: ResourceAttributes): string {
  return [
    ignored('fieldSelector', fieldSelector, fields),
    ignored('labelSelector', labelSelector, labels),
  ]
    .filter((text) => text !== '')
    .join('; ');
}

function ignored<T>(
  name: string,
  { rawSelector = '', requirements = [] }: SelectorAttributes<T> = {},
  { parse, isKnown }: Reading<T>,
): string {
  const known = requirements.filter(isKnown);
  if (known.length === requirements.length && isReadable(rawSelector, parse)) return '';
  const part = known.length > 0 ? 'partially ' : '';
  return `${ROOT.child(name).toString()} ${part}ignored due to parse error`;
}

function isReadable(text: string, parse: (text: string) => unknown): boolean {
  try {
    parse(text);
    return true;
  } catch {
    return false;
  }
}
