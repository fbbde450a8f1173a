// What the schemas of the Gateway API have in common.
import { list, object, text, time, type Schema } from '../snapshot/definition-parts.ts';
import { GATEWAY_GROUP } from './gateway-resources.ts';

export const withDefault = (schema: Schema, value: unknown): Schema => ({
  ...schema,
  default: value,
});
export const oneOf = (...words: string[]): Schema => ({ ...text, enum: words });
export const int32Schema = (minimum: number, maximum?: number): Schema => ({
  type: 'integer',
  format: 'int32',
  minimum,
  ...(maximum === undefined ? {} : { maximum }),
});
/** A bounded list. The bound also limits the estimated cost of CEL rules. */
export const boundedList = (maxItems: number, items: Schema): Schema => ({
  ...list(items),
  maxItems,
});
export const keyedBy = (key: string, schema: Schema): Schema => ({
  ...schema,
  'x-kubernetes-list-type': 'map',
  'x-kubernetes-list-map-keys': [key],
});
export const withRules = (schema: Schema, rules: Readonly<Record<string, string>>): Schema => ({
  ...schema,
  'x-kubernetes-validations': Object.entries(rules).map(([message, rule]) => ({ rule, message })),
});

const LABEL = '[a-z0-9]([-a-z0-9]*[a-z0-9])?';
export const name: Schema = { ...text, minLength: 1, maxLength: 253 };
export const exactHostname: Schema = { ...name, pattern: String.raw`^${LABEL}(\.${LABEL})*$` };
export const hostname: Schema = { ...name, pattern: String.raw`^(\*\.)?${LABEL}(\.${LABEL})*$` };
export const port = int32Schema(1, 65_535);
export const gatewayGroupSchema = withDefault(text, GATEWAY_GROUP);

/** The fields of an object reference, with a default kind and group. */
export const referenceTo = (kind: string, group = '') => ({
  group: withDefault(text, group),
  kind: withDefault(text, kind),
  name,
  namespace: name,
});
export const fullReference = (more: Readonly<Record<string, Schema>> = {}) =>
  object({ group: text, kind: text, name, ...more }, 'group', 'kind', 'name');

const condition = object(
  {
    type: text,
    status: oneOf('True', 'False', 'Unknown'),
    reason: text,
    message: text,
    lastTransitionTime: time,
    observedGeneration: { type: 'integer', format: 'int64' },
  },
  'type',
  'status',
  'reason',
  'message',
  'lastTransitionTime',
);
export const conditions = keyedBy('type', boundedList(8, condition));
