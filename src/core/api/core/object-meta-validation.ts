// The rules of ObjectMeta that hold for every kind (API-405 … API-410).
import type { ObjectMeta, OwnerReference, StatusCause } from '../generated/types.ts';
import type { NameRule } from '../kind-rules.ts';
import { addAll } from '../meta/add-all.ts';
import {
  fieldPath,
  forbidden,
  invalidForEach,
  invalidValue,
  required,
  tooLong,
  type FieldPath,
} from '../meta/field-errors.ts';
import { validateLabels } from '../meta/labels.ts';
import {
  validateDns1123Label,
  validateDns1123Subdomain,
  validatePathSegmentName,
  validateQualifiedName,
} from '../meta/names.ts';
import { immutable, nonNegative, sortedEntries, type Causes } from './field-rules.ts';

const METADATA = fieldPath('metadata');
const ANNOTATIONS_LIMIT = 256 * 1024;
const STANDARD_FINALIZERS: readonly string[] = ['kubernetes', 'orphan', 'foregroundDeletion'];

/** A DNS-1123 subdomain; a trailing dash is allowed in a prefix. */
export const subdomainName: NameRule = (name, prefix) =>
  validateDns1123Subdomain(prefix ? maskTrailingDash(name) : name);
/** A DNS-1123 label; a trailing dash is allowed in a prefix. */
export const labelName: NameRule = (name, prefix) =>
  validateDns1123Label(prefix ? maskTrailingDash(name) : name);
/** What every name must satisfy to be a segment of a path. */
export const pathSegmentName: NameRule = (name, prefix) => validatePathSegmentName(name, prefix);

function maskTrailingDash(name: string): string {
  return name.length > 1 && name.endsWith('-') ? `${name.slice(0, -2)}a` : name;
}

/** How the metadata of a kind is checked. */
export interface ObjectMetaRules {
  readonly namespaced: boolean;
  readonly nameRule: NameRule;
  /** Finalizers without a domain must be well-known ones. */
  readonly standardFinalizers?: boolean;
}

/** Validates the metadata of a built-in kind, with that kind's name rule. */
export function validateMetadata(
  metadata: ObjectMeta,
  { namespaced, nameRule }: Omit<ObjectMetaRules, 'standardFinalizers'>,
): Causes {
  return validateObjectMeta(metadata, { namespaced, nameRule, standardFinalizers: true });
}

/** Validates the name, namespace, generation, labels, annotations, owners and finalizers. */
export function validateObjectMeta(metadata: ObjectMeta, rules: ObjectMetaRules): Causes {
  const { nameRule } = rules;
  const generateName = metadata.generateName ?? '';
  const name = metadata.name ?? '';
  const causes: StatusCause[] = [];
  if (generateName !== '') {
    const path = METADATA.child('generateName');
    addAll(causes, invalidForEach(path, generateName, nameRule(generateName, true)));
  }
  const namePath = METADATA.child('name');
  if (name === '') causes.push(required(namePath, 'name or generateName is required'));
  else addAll(causes, invalidForEach(namePath, name, nameRule(name, false)));
  addAll(causes, validateNamespaceField(metadata.namespace ?? '', rules.namespaced));
  addAll(causes, nonNegative(metadata.generation, METADATA.child('generation')));
  addAll(causes, validateLabels(metadata.labels, METADATA.child('labels')));
  addAll(causes, validateAnnotations(metadata.annotations, METADATA.child('annotations')));
  const { ownerReferences, finalizers } = metadata;
  if (ownerReferences) addAll(causes, validateOwnerReferences(ownerReferences));
  if (!finalizers) return causes;
  addAll(causes, validateFinalizers(finalizers));
  if (rules.standardFinalizers === true) addAll(causes, standardFinalizers(finalizers));
  return causes;
}

function validateNamespaceField(namespace: string, namespaced: boolean): Causes {
  const path = METADATA.child('namespace');
  if (!namespaced) return namespace === '' ? [] : [forbidden(path, 'not allowed on this type')];
  if (namespace === '') return [required(path)];
  return invalidForEach(path, namespace, labelName(namespace, false));
}

/** Validates template metadata, which may have only labels and annotations. */
export function validateTemplateMetadata(
  metadata: ObjectMeta | undefined,
  path: FieldPath,
): Causes {
  const { annotations, labels, ...others } = metadata ?? {};
  const causes: StatusCause[] = [];
  addAll(causes, validateAnnotations(annotations, path.child('annotations')));
  addAll(causes, validateLabels(labels, path.child('labels')));
  for (const [field, value] of sortedEntries(others)) {
    if (value !== undefined) causes.push(forbidden(path.child(field), 'cannot be set'));
  }
  return causes;
}

/** Keys are qualified names; keys and values together are at most 256 KiB. */
export function validateAnnotations(
  annotations: Record<string, string> | undefined,
  path: FieldPath,
): Causes {
  if (annotations === undefined) return [];
  let size = 0;
  const causes: StatusCause[] = [];
  for (const key in annotations) {
    addAll(causes, invalidForEach(path, key, validateQualifiedName(key.toLowerCase())));
    size += Buffer.byteLength(key) + Buffer.byteLength(annotations[key]!);
  }
  if (size > ANNOTATIONS_LIMIT) causes.push(tooLong(path, ANNOTATIONS_LIMIT));
  return causes;
}

function validateOwnerReferences(references: readonly OwnerReference[]): Causes {
  const path = METADATA.child('ownerReferences');
  let controller = '';
  const causes: StatusCause[] = [];
  for (const reference of references) {
    addAll(causes, validateOwnerReference(reference, path));
    if (reference.controller !== true) continue;
    const current = `${reference.kind}/${reference.name}`;
    if (controller === '') controller = current;
    else {
      causes.push(
        invalidValue(
          path,
          references,
          'Only one reference can have Controller set to true. ' +
            `Found "true" in references for ${controller} and ${current}`,
        ),
      );
    }
  }
  return causes;
}

function validateOwnerReference(reference: Partial<OwnerReference>, path: FieldPath): Causes {
  const { apiVersion = '', kind = '', name = '', uid = '' } = reference;
  const [first = '', second, ...more] = apiVersion.split('/');
  const version = more.length > 0 ? '' : (second ?? first);
  const causes: StatusCause[] = [];
  if (version === '') {
    causes.push(invalidValue(path.child('apiVersion'), apiVersion, 'version must not be empty'));
  }
  if (kind === '') causes.push(invalidValue(path.child('kind'), kind, 'must not be empty'));
  if (name === '') causes.push(invalidValue(path.child('name'), name, 'must not be empty'));
  if (uid === '') causes.push(invalidValue(path.child('uid'), uid, 'must not be empty'));
  if (apiVersion === 'v1' && kind === 'Event') {
    causes.push(invalidValue(path, reference, '/v1, Kind=Event is disallowed from being an owner'));
  }
  return causes;
}

function validateFinalizers(finalizers: readonly string[]): Causes {
  const path = METADATA.child('finalizers');
  const causes: StatusCause[] = [];
  for (const finalizer of finalizers) addAll(causes, finalizerSyntax(finalizer, path));
  if (finalizers.includes('orphan') && finalizers.includes('foregroundDeletion')) {
    const message = 'finalizer orphan and foregroundDeletion cannot be both set';
    causes.push(invalidValue(path, finalizers, message));
  }
  return causes;
}

function finalizerSyntax(finalizer: string, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  for (const message of validateQualifiedName(finalizer))
    causes.push(invalidValue(path, finalizer, message));
  return causes;
}

function standardFinalizers(finalizers: readonly string[]): Causes {
  const path = METADATA.child('finalizers');
  const causes: StatusCause[] = [];
  for (const [i, finalizer] of finalizers.entries()) {
    addAll(causes, standardFinalizer(finalizer, path.index(i)));
  }
  return causes;
}

function standardFinalizer(finalizer: string, path: FieldPath): Causes {
  if (finalizer.includes('/') || STANDARD_FINALIZERS.includes(finalizer)) return [];
  const message = 'name is neither a standard finalizer name nor is it fully qualified';
  return [invalidValue(path, finalizer, message)];
}

/**
 * Validates a finalizer outside metadata, as in a Namespace's spec. It needs valid syntax, and
 * either a domain or a well-known name.
 */
export function validateFinalizerName(finalizer: string, path: FieldPath): Causes {
  return [...finalizerSyntax(finalizer, path), ...standardFinalizer(finalizer, path)];
}

/** What an update may not change (API-306, API-407, API-408). */
export function validateObjectMetaUpdate(metadata: ObjectMeta, old: ObjectMeta): Causes {
  const causes: StatusCause[] = [];
  if (old.deletionTimestamp !== undefined) addAll(causes, noNewFinalizers(metadata, old));
  if ((metadata.resourceVersion ?? '') === '') {
    const path = METADATA.child('resourceVersion');
    causes.push(invalidValue(path, '', 'must be specified for an update'));
  }
  if ((metadata.generation ?? 0) < (old.generation ?? 0)) {
    const path = METADATA.child('generation');
    causes.push(invalidValue(path, metadata.generation ?? 0, 'must not be decremented'));
  }
  for (const field of ['name', 'namespace', 'uid'] as const) {
    addAll(causes, immutable(metadata[field] ?? '', old[field] ?? '', METADATA.child(field)));
  }
  for (const field of [
    'creationTimestamp',
    'deletionTimestamp',
    'deletionGracePeriodSeconds',
  ] as const) {
    addAll(causes, immutable(metadata[field], old[field], METADATA.child(field)));
  }
  addAll(causes, validateLabels(metadata.labels, METADATA.child('labels')));
  addAll(causes, validateAnnotations(metadata.annotations, METADATA.child('annotations')));
  addAll(causes, validateOwnerReferences(metadata.ownerReferences ?? []));
  return causes;
}

/**
 * The metadata check that built-in kinds repeat on an update: `validateObjectMetaUpdate`, plus the
 * check that finalizers without a domain are well-known ones.
 */
export function validateMetadataUpdate(metadata: ObjectMeta, old: ObjectMeta): Causes {
  return [
    ...validateObjectMetaUpdate(metadata, old),
    ...standardFinalizers(metadata.finalizers ?? []),
  ];
}

function noNewFinalizers(metadata: ObjectMeta, old: ObjectMeta): Causes {
  const known = new Set(old.finalizers);
  const added = [...new Set(metadata.finalizers)].filter((finalizer) => !known.has(finalizer));
  if (added.length === 0) return [];
  const list = added.sort().map((finalizer) => JSON.stringify(finalizer));
  return [
    forbidden(
      METADATA.child('finalizers'),
      'no new finalizers can be added if the object is being deleted, ' +
        `found new finalizers []string{${list.join(', ')}}`,
    ),
  ];
}
