// Names the fields because of which the API server rejects an update.
import type { FieldChange } from '../../../core/api/meta/changed-fields.ts';
import type { Json, KubernetesObject } from '../../../core/api/meta/object.ts';
import { ALLOCATED_IP, type Rejection } from './effect/merged-update.ts';
import type { ObjectRefusal } from './effect/outcome.ts';
import { listText } from './object-names.ts';

/** For these kinds the server rejects the spec as a whole, without naming the field. */
const FIXED_IN_SPEC: Readonly<Record<string, RegExp>> = {
  StatefulSet: /^spec\.(selector|serviceName|podManagementPolicy|volumeClaimTemplates)\b/,
  PersistentVolumeClaim: /^spec\.(?!resources\.requests|volumeAttributesClassName)/,
};
const VALUE_LENGTH_MAX = 40;

export const fieldsText = (object: KubernetesObject, fields: readonly FieldChange[]) =>
  listText(fields.map((field) => fieldText(field, object)));

/** Empty if the deployer refuses the object itself. */
export function refusedFields(refusal: ObjectRefusal): FieldChange[] {
  if (refusal.is === 'cannot-expand') return [refusal.size];
  return refusal.is === 'immutable' ? rejectedFields(refusal.object, refusal.rejection) : [];
}

export function rejectedFields(
  { kind }: KubernetesObject,
  { causes, changes }: Rejection,
): FieldChange[] {
  const named = causes.map(({ field = '' }) => field.replace(/s\[\d+\]$/, ''));
  const fields = changes.filter(({ field }) =>
    named.some((name) =>
      name === 'spec' && FIXED_IN_SPEC[kind]
        ? FIXED_IN_SPEC[kind].test(field)
        : field === name || field.startsWith(`${name}.`) || field.startsWith(`${name}[`),
    ),
  );
  return fields.length > 0 ? fields : [...new Set(named)].map((field) => ({ field }));
}

function fieldText({ field, from, to }: FieldChange, { kind }: KubernetesObject): string {
  const isShort = (value: Json | undefined) =>
    typeof value !== 'object' && String(value).length <= VALUE_LENGTH_MAX;
  const maySecret = kind === 'Secret' || /\.(env|args|command)\b/.test(field);
  if (maySecret || from === to || !isShort(from) || !isShort(to)) return field;
  const text = (value: Json | undefined) =>
    value === ALLOCATED_IP ? 'an address' : (JSON.stringify(value) ?? 'unset');
  return `${field} (${text(from)} → ${text(to)})`;
}
