// Validates a CustomResourceDefinition (API-1001, API-1002) in upstream's order. Errors in a field
// that is equal in all versions are reported at the top level, such as `spec.validation`, because
// upstream keeps the field there internally.
import { immutable, requiredOneOf, requiredText } from '../core/field-rules.ts';
import {
  subdomainName,
  validateObjectMeta,
  validateObjectMetaUpdate,
} from '../core/object-meta-validation.ts';
import type {
  CustomResourceDefinition,
  CustomResourceDefinitionNames,
  CustomResourceDefinitionSpec,
  CustomResourceDefinitionVersion,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { isConditionTrue } from '../meta/conditions.ts';
import { fieldPath, invalidValue, required, type FieldPath } from '../meta/field-errors.ts';
import { jsonEqual } from '../meta/json-equal.ts';
import { validateDns1035Label, validateDns1123Subdomain } from '../meta/names.ts';
import { checkApproval } from './api-approval.ts';
import { checkConversion } from './conversion-checks.ts';
import { checkSchema } from './schema-checks.ts';
import type { Schema } from './structural-schema.ts';
import {
  checkColumns,
  checkDeprecation,
  checkSelectable,
  checkSubresources,
} from './version-checks.ts';

type Causes = readonly StatusCause[];
type Spec = CustomResourceDefinitionSpec;
type Version = CustomResourceDefinitionVersion;

const SPEC = fieldPath('spec');

export function validateDefinition(definition: CustomResourceDefinition): Causes {
  const { metadata, spec } = definition;
  const wanted = `${spec.names.plural}.${spec.group}`;
  const nameRule = (name: string, prefix: boolean) => [
    ...subdomainName(name, prefix),
    ...(name === wanted ? [] : ['must be spec.names.plural+"."+spec.group']),
  ];
  return [
    ...validateObjectMeta(metadata, { namespaced: false, nameRule }),
    ...validateSpec(spec, undefined),
    ...validateRest(definition, undefined),
  ];
}

export function validateDefinitionUpdate(
  definition: CustomResourceDefinition,
  old: CustomResourceDefinition,
): Causes {
  const { spec } = definition;
  const causes: StatusCause[] = [];
  addAll(causes, validateSpec(spec, old.spec));
  if (isConditionTrue(old.status?.conditions, 'Established')) {
    addAll(causes, immutable(spec.scope, old.spec.scope, SPEC.child('scope')));
    addAll(causes, immutable(spec.names.kind, old.spec.names.kind, SPEC.child('names', 'kind')));
  }
  addAll(causes, immutable(spec.group, old.spec.group, SPEC.child('group')));
  addAll(
    causes,
    immutable(spec.names.plural, old.spec.names.plural, SPEC.child('names', 'plural')),
  );
  addAll(causes, validateRest(definition, old));
  return causes;
}

export function validateDefinitionStatus(
  definition: CustomResourceDefinition,
  old: CustomResourceDefinition,
): Causes {
  return [
    ...validateObjectMetaUpdate(definition.metadata, old.metadata),
    ...validateAccepted(definition),
  ];
}

function validateRest(
  definition: CustomResourceDefinition,
  old: CustomResourceDefinition | undefined,
): Causes {
  const { spec, status } = definition;
  const causes: StatusCause[] = [];
  addAll(causes, validateAccepted(definition));
  addAll(causes, validateStored(status?.storedVersions ?? [], spec.versions));
  addAll(causes, checkApproval(definition, old));
  if (spec.preserveUnknownFields === true && old?.spec.preserveUnknownFields !== true) {
    const message =
      'cannot set to true, set x-kubernetes-preserve-unknown-fields to true ' +
      'in spec.versions[*].schema instead';
    causes.push(invalidValue(SPEC.child('preserveUnknownFields'), true, message));
  }
  return causes;
}

function validateAccepted({ status }: CustomResourceDefinition): Causes {
  const names = status?.acceptedNames;
  return names ? validateNames(names, fieldPath('status', 'acceptedNames')) : [];
}

function validateSpec(spec: Spec, old: Spec | undefined): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateGroup(spec.group));
  addAll(causes, requiredOneOf(spec.scope, SPEC.child('scope'), ['Cluster', 'Namespaced']));
  const versions = SPEC.child('versions');
  for (const [index, { schema }] of spec.versions.entries()) {
    if (schema?.openAPIV3Schema) continue;
    causes.push(required(versions.index(index).child('schema', 'openAPIV3Schema')));
  }
  const shared = sharedFields(spec.versions);
  for (const [index, version] of spec.versions.entries()) {
    const at = versions.index(index);
    addAll(causes, joined(at.child('name'), version.name));
    addAll(causes, checkDeprecation(version as never, at.child('deprecationWarning')));
    addAll(causes, checkVersion(version, at, { except: shared, schemaField: 'schema', old }));
  }
  addAll(causes, validateVersionNames(spec));
  addAll(causes, validateSpecNames(spec.names));
  const [first] = spec.versions;
  if (first) {
    const except = allFields.filter((field) => !shared.includes(field));
    const anyStatus = spec.versions.some(({ subresources }) => subresources?.status !== undefined);
    addAll(
      causes,
      checkVersion(first, SPEC, { except, schemaField: 'validation', old, anyStatus }),
    );
  }
  if (spec.conversion) addAll(causes, checkConversion(spec.conversion, SPEC.child('conversion')));
  return causes;
}

function validateGroup(group: string): Causes {
  const path = SPEC.child('group');
  const messages = validateDns1123Subdomain(group);
  if (group === '') return [required(path)];
  if (messages.length > 0) return [invalidValue(path, group, messages.join(','))];
  if (!group.includes('.'))
    return [invalidValue(path, group, 'should be a domain with at least one dot')];
  return [];
}

type VersionField = 'schema' | 'subresources' | 'additionalPrinterColumns' | 'selectableFields';
// prettier-ignore
const allFields: readonly VersionField[] = [
  'schema', 'subresources', 'additionalPrinterColumns', 'selectableFields',
];

/** The fields that are equal in all versions. */
function sharedFields(versions: readonly Version[]): VersionField[] {
  const [first] = versions;
  if (!first) return [];
  return allFields.filter((field) =>
    versions.every((version) => jsonEqual(version[field], first[field])),
  );
}

interface VersionChecks {
  readonly except: readonly VersionField[];
  readonly schemaField: 'schema' | 'validation';
  readonly old: Spec | undefined;
  readonly anyStatus?: boolean;
}

function checkVersion(
  version: Version,
  path: FieldPath,
  { except, schemaField, old, anyStatus }: VersionChecks,
): Causes {
  const has = (field: VersionField) => !except.includes(field);
  const schema: Schema | undefined = version.schema?.openAPIV3Schema;
  const causes: StatusCause[] = [];
  if (has('schema') && schema) {
    const hasStatus = anyStatus ?? version.subresources?.status !== undefined;
    const before = old?.versions.find(({ name }) => name === version.name)?.schema;
    const at = path.child(schemaField, 'openAPIV3Schema');
    addAll(causes, checkSchema(schema, at, { hasStatus, old: before?.openAPIV3Schema }));
  }
  if (has('subresources') && version.subresources) {
    addAll(causes, checkSubresources(version.subresources, path.child('subresources')));
  }
  if (has('additionalPrinterColumns')) {
    const columns = version.additionalPrinterColumns ?? [];
    addAll(causes, checkColumns(columns, path.child('additionalPrinterColumns')));
  }
  if (has('selectableFields')) {
    const fields = version.selectableFields ?? [];
    addAll(causes, checkSelectable(fields, schema, path.child('selectableFields')));
  }
  return causes;
}

function validateVersionNames({ versions }: Spec): Causes {
  const path = SPEC.child('versions');
  const names = versions.map(({ name }) => name);
  const causes: StatusCause[] = [];
  if (new Set(names).size !== names.length) {
    causes.push(invalidValue(path, shownVersions(versions), 'must contain unique version names'));
  }
  if (versions.filter(({ storage }) => storage).length !== 1) {
    const message = 'must have exactly one version marked as storage version';
    causes.push(invalidValue(path, shownVersions(versions), message));
  }
  const [first = ''] = names;
  if (first !== '') addAll(causes, joined(SPEC.child('version'), first));
  return causes;
}

/** The versions as upstream prints them in errors, with Go field names. */
function shownVersions(versions: readonly Version[]) {
  if (versions.length === 0) return null;
  const shared = sharedFields(versions);
  const own = (version: Version, field: VersionField) =>
    (shared.includes(field) ? undefined : version[field]) ?? null;
  return versions.map((version) => ({
    Name: version.name,
    Served: version.served,
    Storage: version.storage,
    Deprecated: version.deprecated ?? false,
    DeprecationWarning: version.deprecationWarning ?? null,
    Schema: own(version, 'schema'),
    Subresources: own(version, 'subresources'),
    AdditionalPrinterColumns: own(version, 'additionalPrinterColumns'),
    SelectableFields: own(version, 'selectableFields'),
  }));
}

function validateSpecNames(names: CustomResourceDefinitionNames): Causes {
  const path = SPEC.child('names');
  const causes: StatusCause[] = [];
  for (const field of ['plural', 'singular', 'kind', 'listKind'] as const) {
    addAll(causes, requiredText(names[field], path.child(field)));
  }
  addAll(causes, validateNames(names, path));
  return causes;
}

/** Validates a DNS-1035 label, and joins all of its errors into one cause. */
function joined(
  path: FieldPath,
  value: string,
  { text = value, prefix = '' }: { text?: string; prefix?: string } = {},
): Causes {
  const messages = validateDns1035Label(text);
  return messages.length > 0 ? [invalidValue(path, value, prefix + messages.join(','))] : [];
}

function validateNames(names: CustomResourceDefinitionNames, path: FieldPath): Causes {
  const { plural, singular = '', kind, listKind = '', shortNames = [], categories = [] } = names;
  const causes: StatusCause[] = [];
  if (plural !== '') addAll(causes, joined(path.child('plural'), plural));
  if (singular !== '') addAll(causes, joined(path.child('singular'), singular));
  const mixed = 'may have mixed case, but should otherwise match: ';
  for (const [field, value] of Object.entries({ kind, listKind })) {
    const loose = { text: value.toLowerCase(), prefix: mixed };
    if (value !== '') addAll(causes, joined(path.child(field), value, loose));
  }
  for (const [index, name] of shortNames.entries()) {
    addAll(causes, joined(path.child('shortNames').index(index), name));
  }
  if (kind !== '' && kind === listKind) {
    causes.push(
      invalidValue(path.child('listKind'), listKind, 'kind and listKind may not be the same'),
    );
  }
  for (const [index, category] of categories.entries()) {
    addAll(causes, joined(path.child('categories').index(index), category));
  }
  return causes;
}

function validateStored(stored: readonly string[], versions: readonly Version[]): Causes {
  const path = fieldPath('status', 'storedVersions');
  const causes: StatusCause[] = [];
  if (stored.length === 0) {
    causes.push(invalidValue(path, null, 'must have at least one stored version'));
    return causes;
  }
  const left = new Set(stored);
  for (const { name, storage } of versions) {
    // As upstream, a duplicate version name counts as missing from the stored versions.
    if (!left.delete(name) && storage) {
      causes.push(invalidValue(path, stored, `must have the storage version ${name}`));
    }
  }
  for (const [index, name] of stored.entries()) {
    if (versions.some((version) => version.name === name)) continue;
    const message =
      `missing from spec.versions; ${name} was previously a storage version, and must remain in ` +
      `spec.versions until a storage migration ensures no data remains persisted in ${name} ` +
      `and removes ${name} from status.storedVersions`;
    causes.push(invalidValue(path.index(index), name, message));
  }
  return causes;
}
