// The API server's rules for storage classes.
import { immutable, isBlank, oneOf, qualifiedName, type Causes } from '../core/field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from '../core/object-meta-validation.ts';
import { deprecatedNodeLabelWarning } from '../core/pod/scheduling-warnings.ts';
import { defineKind } from '../define-kind.ts';
import type { StorageClass, TopologySelectorTerm, StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { canonicalJson } from '../meta/canonical-json.ts';
import {
  duplicate,
  fieldPath,
  invalidValue,
  required,
  tooLong,
  type FieldPath,
} from '../meta/field-errors.ts';

const PARAMETER_COUNT_LIMIT = 512;
const PARAMETER_SIZE_LIMIT = 256 * 1024;

export const storageClassRules = defineKind<StorageClass>({
  namespaced: false,
  nameRule: subdomainName,
  hasStatus: false,
  applyDefaults(storageClass) {
    storageClass.reclaimPolicy ??= 'Delete';
    storageClass.volumeBindingMode ??= 'Immediate';
  },
  validate: validateStorageClass,
  validateUpdate(storageClass, old) {
    const causes: StatusCause[] = [];
    addAll(causes, validateStorageClass(storageClass));
    addAll(causes, validateMetadataUpdate(storageClass.metadata, old.metadata));
    for (const field of [
      'parameters',
      'provisioner',
      'reclaimPolicy',
      'volumeBindingMode',
    ] as const) {
      addAll(causes, immutable(storageClass[field], old[field], fieldPath(field)));
    }
    return causes;
  },
  warnings: ({ allowedTopologies }) => [...topologyWarnings(allowedTopologies ?? [])],
});

function topologyWarnings(terms: readonly TopologySelectorTerm[]): readonly string[] {
  const warnings: string[] = [];
  for (const [i, { matchLabelExpressions = [] }] of terms.entries()) {
    for (const [j, { key }] of matchLabelExpressions.entries()) {
      const message = deprecatedNodeLabelWarning(key);
      if (message === undefined) continue;
      const path = fieldPath('allowedTopologies').index(i).child('matchLabelExpressions').index(j);
      warnings.push(`${path.child('key').toString()}: ${message}`);
    }
  }
  return warnings;
}

function validateStorageClass(storageClass: StorageClass): Causes {
  const causes: StatusCause[] = [];
  addAll(
    causes,
    validateMetadata(storageClass.metadata, { namespaced: false, nameRule: subdomainName }),
  );
  const { provisioner, reclaimPolicy, volumeBindingMode } = storageClass;
  addAll(causes, validateProvisioner(provisioner, fieldPath('provisioner')));
  addAll(causes, validateParameters(storageClass.parameters ?? {}, fieldPath('parameters')));
  if (!isBlank(reclaimPolicy)) {
    addAll(causes, oneOf(reclaimPolicy, fieldPath('reclaimPolicy'), ['Delete', 'Retain']));
  }
  const modePath = fieldPath('volumeBindingMode');
  if (volumeBindingMode === undefined) causes.push(required(modePath));
  else addAll(causes, oneOf(volumeBindingMode, modePath, ['Immediate', 'WaitForFirstConsumer']));
  addAll(
    causes,
    validateTopologies(storageClass.allowedTopologies ?? [], fieldPath('allowedTopologies')),
  );
  return causes;
}

export function validateProvisioner(name: string | undefined, path: FieldPath): Causes {
  if (isBlank(name)) return [required(path)];
  return qualifiedName(name.toLowerCase(), path);
}

export function validateParameters(parameters: Record<string, string>, path: FieldPath): Causes {
  const entries = Object.entries(parameters);
  const causes: StatusCause[] = [];
  if (entries.length > PARAMETER_COUNT_LIMIT) {
    causes.push(tooLong(path, PARAMETER_COUNT_LIMIT));
    return causes;
  }
  let size = 0;
  for (const [key, value] of entries) {
    if (key === '') causes.push(invalidValue(path, key, 'field can not be empty.'));
    size += Buffer.byteLength(key) + Buffer.byteLength(value);
  }
  if (size > PARAMETER_SIZE_LIMIT) causes.push(tooLong(path, PARAMETER_SIZE_LIMIT));
  return causes;
}

function validateTopologies(terms: readonly TopologySelectorTerm[], path: FieldPath): Causes {
  // As upstream, an empty term counts as already seen, so even the first one is a duplicate.
  const seen = new Set(['{}']);
  const causes: StatusCause[] = [];
  for (const [i, { matchLabelExpressions = [] }] of terms.entries()) {
    const expressionsPath = path.index(i).child('matchLabelExpressions');
    const keys = new Set<string>();
    for (const [j, { key = '', values = [] }] of matchLabelExpressions.entries()) {
      const expressionPath = expressionsPath.index(j);
      addAll(causes, validateValues(values, expressionPath.child('values')));
      addAll(causes, qualifiedName(key, expressionPath.child('key')));
      if (keys.has(key)) causes.push(duplicate(expressionPath.child('key'), key));
      keys.add(key);
    }
    const identity = canonicalJson(
      Object.fromEntries(
        matchLabelExpressions.map(({ key, values }) => [key, sorted(values ?? [])]),
      ),
    );
    if (seen.has(identity)) causes.push(duplicate(expressionsPath, ''));
    seen.add(identity);
  }
  return causes;
}

function sorted(values: readonly string[]): string[] {
  return [...values].sort();
}

function validateValues(values: readonly string[], path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  if (values.length === 0) causes.push(required(path));
  for (const [i, value] of values.entries()) {
    if (values.indexOf(value) < i) causes.push(duplicate(path.index(i), value));
  }
  return causes;
}
