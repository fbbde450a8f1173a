// Builds the rules of kinds that the server only stores: metadata, required fields and immutable
// fields. Decoding checks types and unknown fields.
import { immutable, type Causes } from './core/field-rules.ts';
import {
  subdomainName,
  validateObjectMeta,
  validateMetadataUpdate,
} from './core/object-meta-validation.ts';
import { defineKind, specDiffers, type KindDefinition } from './define-kind.ts';
import type { StatusCause } from './generated/types.ts';
import type { KindRules } from './kind-rules.ts';
import { addAll } from './meta/add-all.ts';
import { fieldPath, required } from './meta/field-errors.ts';
import type { KubernetesObject } from './meta/object.ts';

/** What is special about a simple kind. */
export interface SimpleKind<T extends KubernetesObject> extends Partial<
  Pick<
    KindDefinition<T>,
    | 'applyDefaults'
    | 'specChanged'
    | 'initialStatus'
    | 'prepareForCreate'
    | 'prepareForUpdate'
    | 'prepareForStatusUpdate'
    | 'createOnUpdate'
    | 'statusKeepsMetadata'
    | 'validateUpdate'
    | 'validateStatusUpdate'
    | 'nameRule'
    | 'unconditionalUpdate'
    | 'fieldSelectors'
    | 'warnings'
  >
> {
  readonly namespaced?: boolean;
  readonly hasStatus?: boolean;
  /** False where finalizers need not be well-known ones. */
  readonly standardFinalizers?: boolean;
  /**
   * True for kinds whose generation increases when the spec changes. For another criterion, set
   * `specChanged` instead.
   */
  readonly generation?: boolean;
  /** The paths of required fields, such as `spec.attacher`. */
  readonly required?: readonly string[];
  /** The paths of immutable fields. */
  readonly fixed?: readonly string[];
  /** Additional checks that run on every write. */
  check?(object: T): Causes;
}

export function simpleKind<T extends KubernetesObject>(kind: SimpleKind<T>): KindRules<T> {
  const { namespaced = false, nameRule = subdomainName, hasStatus = false } = kind;
  return defineKind<T>({
    ...(kind.generation === true ? { specChanged: specDiffers } : {}),
    ...kind,
    namespaced,
    nameRule,
    hasStatus,
    validate(object) {
      const standardFinalizers = kind.standardFinalizers ?? true;
      return [
        ...validateObjectMeta(object.metadata, { namespaced, nameRule, standardFinalizers }),
        ...checkMembers(kind, object),
      ];
    },
    validateUpdate(object, old, context) {
      if (kind.validateUpdate) return kind.validateUpdate(object, old, context);
      return checkUpdate(kind, object, old);
    },
  });
}

function checkUpdate<T extends KubernetesObject>(kind: SimpleKind<T>, object: T, old: T): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateMetadataUpdate(object.metadata, old.metadata));
  for (const path of kind.fixed ?? []) {
    addAll(causes, immutable(memberAt(object, path), memberAt(old, path), pathOf(path)));
  }
  addAll(causes, checkMembers(kind, object));
  return causes;
}

function checkMembers<T extends KubernetesObject>(kind: SimpleKind<T>, object: T): Causes {
  const causes: StatusCause[] = [];
  for (const path of kind.required ?? []) {
    if (isEmpty(memberAt(object, path))) causes.push(required(pathOf(path)));
  }
  addAll(causes, kind.check?.(object) ?? []);
  return causes;
}

function isEmpty(value: unknown): boolean {
  return value === undefined || value === null || value === '' || isEmptyList(value);
}

function isEmptyList(value: unknown): boolean {
  return Array.isArray(value) && value.length === 0;
}

function memberAt(object: object, path: string): unknown {
  let value: unknown = object;
  for (const name of path.split('.')) {
    if (typeof value !== 'object' || value === null) return undefined;
    value = Reflect.get(value, name);
  }
  return value;
}

function pathOf(path: string) {
  const [root = '', ...names] = path.split('.');
  return fieldPath(root, ...names);
}
