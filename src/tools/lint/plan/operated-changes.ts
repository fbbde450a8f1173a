// Compares two versions of the custom resources of databases, by the catalog's rows for operators.
import { jsonText } from '../../../core/api/meta/exact-json.ts';
import type { Json, KubernetesObject } from '../../../core/api/meta/object.ts';
import { compareQuantities, parseQuantity } from '../../../core/api/meta/quantity.ts';
import {
  fieldsAt,
  operatedStoreOf,
  scalarText,
  type OperatedStore,
} from '../../catalog/plan/operated-store.ts';
import type { FieldRule } from '../../catalog/plan/operator.ts';
import type { Change } from './change.ts';
import type { Problem } from './finding.ts';

export interface OperatedChange extends OperatedStore {
  readonly old: KubernetesObject;
  readonly next: KubernetesObject;
}

/**
 * Pairs the old and new manifests of each database's custom resource. Live objects are not used,
 * because their defaults would look like changes.
 */
export function operatedChanges({ applied, after }: Change): OperatedChange[] {
  return [...after.objects].flatMap(([identity, next]) => {
    const old = applied.objects.get(identity);
    const store = old && operatedStoreOf(next);
    return old && store ? { ...store, old, next } : [];
  });
}

/** Applies the catalog's field rules whose `when` is one of `conditions`. */
export function fieldProblems(change: Change, conditions: readonly FieldRule['when'][]): Problem[] {
  return operatedChanges(change).flatMap((pair) =>
    (pair.operator?.changes ?? [])
      .filter(({ when }) => conditions.includes(when))
      .flatMap((rule) => problemsOf(rule, pair)),
  );
}

function problemsOf(rule: FieldRule, { operator, old, next }: OperatedChange): Problem[] {
  return rule.fields.flatMap((field) => {
    const valuesOf = rule.when === 'changes' ? wholeValuesAt : fieldsAt;
    const present = valuesOf(next, field);
    const former = [...valuesOf(old, field)];
    const isFatal = rule.needsOne && !former.some(([path]) => present.has(path));
    return former.flatMap(([path, from]): Problem | [] => {
      const to = present.get(path);
      if (!APPLIES[rule.when](from, to)) return [];
      const what =
        to === undefined ? 'is removed' : `changes from ${scalarText(from)} to ${scalarText(to)}`;
      const keep = to === undefined ? `Keep ${path}.` : `Keep ${path} at ${scalarText(from)}.`;
      return {
        severity: isFatal ? 'error' : rule.severity,
        object: next,
        message: `${path} ${what}. ${operator?.name} ${rule.effect}.`,
        steps: [{ how: rule.advice ?? keep }],
      };
    });
  });
}

/** A list counts as one value, so that an added or removed item is a change too. */
function wholeValuesAt(object: KubernetesObject, field: string): Map<string, Json> {
  const found = [...fieldsAt(object, field.replace(/\[\]$/, ''))];
  const whole = (value: Json) => (Array.isArray(value) ? jsonText(value) : value);
  return new Map(found.map(([path, value]) => [path, whole(value)]));
}

const APPLIES: Record<FieldRule['when'], (from: Json, to: Json | undefined) => boolean> = {
  'is-removed': (_from, to) => to === undefined,
  changes: (from, to) => scalarText(to) !== undefined && scalarText(to) !== scalarText(from),
  shrinks: isSmaller,
  // Zero members only pause a database.
  falls: (from, to) => Number(to) > 0 && Number(to) < Number(from),
  'loses-majority': (from, to) => Number(to) > 0 && Number(to) <= Number(from) / 2,
};

function isSmaller(from: Json, to: Json | undefined): boolean {
  const [old, next] = [from, to].map((size) => tryQuantity(scalarText(size) ?? ''));
  return old !== undefined && next !== undefined && compareQuantities(next, old) < 0;
}

/**
 * Returns undefined for an invalid quantity, which can occur because custom resources are not
 * validated.
 */
function tryQuantity(text: string) {
  try {
    return parseQuantity(text);
  } catch {
    return undefined;
  }
}
