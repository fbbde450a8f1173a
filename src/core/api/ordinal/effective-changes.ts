// An OrdinalSet stores its template as written, while its revisions have the defaults filled in. A
// conversion or a rollback may thus leave defaults in it, whose removal changes nothing.
import { templateDefaults } from '../core/pod/pod-defaults.ts';
import type { PodTemplateSpec } from '../generated/types.ts';
import { changedFields, type FieldChange } from '../meta/changed-fields.ts';
import { DecodeError } from '../meta/decode-context.ts';
import { decodeObject } from '../meta/decode.ts';
import { jsonEqual } from '../meta/json-equal.ts';
import type { Json, KubernetesObject } from '../meta/object.ts';
import type { AnySet } from './any-set.ts';

const TEMPLATE = 'spec.template';

/** The changed fields, without those of an OrdinalSet's templates that equal their defaults. */
export function effectiveChanges(live: KubernetesObject, wanted: KubernetesObject): FieldChange[] {
  const changes = changedFields(live, wanted);
  if (live.kind !== 'OrdinalSet' || changes.length === 0) return changes;
  const templates = [live, wanted].map((set) => (set as AnySet).spec?.template ?? {});
  const decoded = templates.map(decodedWithDefaults);
  const isValid = !decoded.includes(undefined);
  const [from, to] = isValid ? decoded : templates.map(withPossibleDefaults);
  const real = changedFields({ spec: { template: from } }, { spec: { template: to } });
  const isReal = ({ field, from: before, to: after }: FieldChange) =>
    real.some((other) => isWithin(field, other.field) || isWithin(other.field, field)) &&
    (isValid || after !== undefined || !jsonEqual(before, {}));
  return changes.filter((change) =>
    isWithin(change.field, TEMPLATE) ? isReal(change) : !isClaimDefault(change),
  );
}

/** What a StatefulSet adds to each claim template, and a conversion therefore leaves there. */
const CLAIM_DEFAULTS: Readonly<Record<string, Json>> = {
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  'metadata.creationTimestamp': null,
  'spec.volumeMode': 'Filesystem',
  status: { phase: 'Pending' },
};

function isClaimDefault({ field, from, to }: FieldChange): boolean {
  const [, path = ''] = /^spec\.volumeClaimTemplates\[[^\]]+\]\.(.+)$/.exec(field) ?? [];
  const isDefault = (value?: Json) => value === undefined || jsonEqual(value, CLAIM_DEFAULTS[path]);
  return isDefault(from) && isDefault(to);
}

const isWithin = (field: string, parent: string) =>
  field === parent || field.startsWith(`${parent}.`) || field.startsWith(`${parent}[`);

/** The template as a revision has it. An invalid one is returned as it is. */
export const withTemplateDefaults = (template: PodTemplateSpec = {}): PodTemplateSpec =>
  decodedWithDefaults(template) ?? template;

function decodedWithDefaults(template: PodTemplateSpec): PodTemplateSpec | undefined {
  try {
    const written = { apiVersion: 'v1', kind: 'PodTemplate', metadata: {}, template };
    const { object, problems } = decodeObject(written as unknown as Json, { type: 'PodTemplate' });
    if (problems.length > 0) return undefined;
    const filled = structuredClone(object['template'] ?? {}) as PodTemplateSpec;
    templateDefaults(filled);
    return filled;
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

/** For a template with a mistake, which should not be buried among removed defaults. */
function withPossibleDefaults(template: PodTemplateSpec): PodTemplateSpec {
  const filled = structuredClone(template);
  try {
    templateDefaults(filled);
  } catch {
    // The defaults that were filled in before the malformed value still count.
  }
  return filled;
}
