// Recognizes the custom resources of databases, and reads their fields.
import { isJsonObject, type Json, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { CATALOG } from './catalog.ts';
import type { Database } from './database.ts';
import type { Condition, FieldPath, Operator } from './operator.ts';
import { parseVersion, versionOf, type Version } from './versions.ts';

export interface OperatedStore {
  readonly database: Database;
  /** Absent if only the kind is known, and not what its operator does. */
  readonly operator?: Operator;
}

const BY_KIND = new Map(
  CATALOG.flatMap((database) =>
    (database.operators ?? []).map((operator) => [operator.kind, { database, operator }] as const),
  ),
);

export function operatedStoreOf({ apiVersion, kind }: KubernetesObject): OperatedStore | undefined {
  const group = apiVersion.split('/').slice(0, -1).join('');
  if (!group.includes('.')) return undefined;
  const type = `${kind}.${group}`;
  const database = CATALOG.find(({ otherKinds }) => otherKinds?.test(type));
  return BY_KIND.get(type) ?? (database && { database });
}

/**
 * Returns the values at `path`, keyed by concrete paths in which list items are named, such as
 * `spec.instances[one].replicas`.
 */
export function fieldsAt(object: KubernetesObject, path: FieldPath): Map<string, Json> {
  let found: [path: string, value: Json][] = [['', object as unknown as Json]];
  for (const step of path.split('.')) {
    const name = step.replace('[]', '');
    found = found.flatMap(([above, parent]): [string, Json][] => {
      const value = isJsonObject(parent) ? parent[name] : undefined;
      const here = above === '' ? name : `${above}.${name}`;
      if (value === undefined || value === null) return [];
      if (name === step) return [[here, value]];
      const items = Array.isArray(value) ? value : [];
      return items.map((item, index) => [`${here}[${keyOf(item) ?? index}]`, item]);
    });
  }
  return new Map(found);
}

function keyOf(item: Json | undefined): string | undefined {
  if (!isJsonObject(item)) return undefined;
  return scalarText(item['name']) ?? scalarText(item['id']) ?? keyOf(item['metadata']);
}

/** Undefined for a list or an object. */
export const scalarText = (value: Json | undefined) =>
  typeof value === 'object' || value === undefined ? undefined : String(value);

const textsAt = (object: KubernetesObject, fields: readonly FieldPath[]) =>
  fields.flatMap((path) =>
    [...fieldsAt(object, path).values()].flatMap((field) => scalarText(field) ?? []),
  );

export const conditionHolds = ({ fields, value }: Condition, object: KubernetesObject) =>
  textsAt(object, fields).some((text) => value.test(text));

export function deletesClaims({ deletesClaims: rule }: Operator, object: KubernetesObject) {
  if (typeof rule === 'boolean') return rule;
  return 'if' in rule ? conditionHolds(rule.if, object) : !conditionHolds(rule.unless, object);
}

/** The fields in which to look for the version if the catalog does not describe the operator. */
const USUAL_VERSION_FIELDS = [
  'spec.version',
  'spec.general.version',
  'spec.postgres.version',
  'spec.image',
  'spec.imageName',
];

/** Undefined if the resource leaves the version to its operator. */
export function operatedVersionOf(
  object: KubernetesObject,
  { database, operator }: OperatedStore,
): Version | undefined {
  const [text] = textsAt(object, operator ? (operator.version ?? []) : USUAL_VERSION_FIELDS);
  const number = /^v?(\d+(?:\.\d+){0,2})(-[\w.]+)?$/.exec(text ?? '')?.[1];
  return number === undefined ? versionOf(text, database) : parseVersion(number);
}
