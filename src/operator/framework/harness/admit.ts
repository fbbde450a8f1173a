// Admits a custom object without an API server. It applies the same decoding, defaults, schema and
// rules, in the same order.
import { loadSchemaCompilers } from '../../../cluster/apiserver/custom-resources/load-schema-compilers.ts';
import { customResourcesOf } from '../../../core/api/apiextensions/custom-kind.ts';
import { decodeCustom } from '../../../core/api/apiextensions/decode-custom.ts';
import { definitionRules } from '../../../core/api/apiextensions/definition-rules.ts';
import { compileSchemaRules } from '../../../core/api/cel/schema-rules.ts';
import type { DefinedKind } from '../../../core/api/custom/define-custom-kind.ts';
import { DEFAULT_VERSION } from '../../../core/api/emulated-version.ts';
import type { StatusCause } from '../../../core/api/generated/types.ts';
import type { JsonObject, KubernetesObject } from '../../../core/api/meta/object.ts';
import { groupVersion } from '../../../core/api/resource-definition.ts';
import { OrdinalError } from '../../../core/base/errors.ts';

const CONTEXT = {
  featureGates: new Map<string, boolean>(),
  emulatedVersion: DEFAULT_VERSION,
  now: '2026-01-01T00:00:00Z',
} as const;

export async function admitObject(
  kind: DefinedKind,
  given: object,
  before: object | undefined,
): Promise<KubernetesObject> {
  await loadSchemaCompilers();
  const definition = structuredClone(kind.definition);
  definitionRules.applyDefaults(definition, CONTEXT);
  definitionRules.prepareForCreate(definition, CONTEXT);
  refuse(`the definition of ${kind.kind}`, definitionRules.validate(definition, CONTEXT).map(text));
  const { apiVersion = groupVersion(kind) } = given as Partial<KubernetesObject>;
  const served = customResourcesOf({ ...definition, status: undefined }, compileSchemaRules);
  const { custom } = served.find((resource) => groupVersion(resource) === apiVersion) ?? {};
  if (!custom) throw new OrdinalError('ORD_INVALID', `${kind.kind} has no version ${apiVersion}`);
  const decoded = (object: object) => {
    const { metadata, ...rest } = JSON.parse(JSON.stringify(object)) as JsonObject;
    const usual = { name: 'example', ...(kind.namespaced && { namespace: 'default' }) };
    const whole = { apiVersion, kind: kind.kind, ...rest };
    const stored = { ...usual, ...(before && { resourceVersion: '1' }), ...(metadata as object) };
    const result = decodeCustom({ ...whole, metadata: stored }, custom.schema);
    custom.rules.applyDefaults(result.object, CONTEXT);
    return result;
  };
  const { object, problems } = decoded(given);
  const old = before && decoded(before).object;
  if (old) custom.rules.prepareForUpdate(object, old, CONTEXT);
  else custom.rules.prepareForCreate(object, CONTEXT);
  const causes = old
    ? custom.rules.validateUpdate(object, old, CONTEXT)
    : custom.rules.validate(object, CONTEXT);
  refuse(`the ${kind.kind}`, [...problems, ...causes.map(text)]);
  return object;
}

const text = ({ field, message }: StatusCause) => `${field}: ${message}`;

function refuse(what: string, reasons: readonly string[]): void {
  if (reasons.length === 0) return;
  throw new OrdinalError('ORD_INVALID', `${what} is invalid: ${reasons.join('; ')}`);
}
