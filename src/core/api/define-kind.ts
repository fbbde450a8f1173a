// Combines a kind's own rules with the rules that all kinds share: setting and validating system
// metadata, incrementing the generation, and keeping or resetting the status.
import type { Causes } from './core/field-rules.ts';
import {
  pathSegmentName,
  validateObjectMeta,
  validateObjectMetaUpdate,
} from './core/object-meta-validation.ts';
import type { FieldGetter, KindRules, NameRule, RuleContext } from './kind-rules.ts';
import { firstCauses } from './meta/field-errors.ts';
import { decodedEqual } from './meta/json-equal.ts';
import type { KubernetesObject } from './meta/object.ts';

/** The kind-specific part of the rules. An absent member means that only the common rules apply. */
export interface KindDefinition<T extends KubernetesObject> {
  readonly namespaced: boolean;
  readonly nameRule: NameRule;
  readonly hasStatus: boolean;
  /** Whether an update increments the generation. Absent for kinds without one. */
  readonly specChanged?: (object: T, old: T) => boolean;
  /** Whether a PUT without a resourceVersion is accepted. Default: true. */
  readonly unconditionalUpdate?: boolean;
  /** Whether a PUT creates an object that does not exist. Default: false. */
  readonly createOnUpdate?: boolean;
  /** True when a write of the status changes none of the metadata a user sets; default false. */
  readonly statusKeepsMetadata?: boolean;
  readonly fieldSelectors?: Readonly<Record<string, FieldGetter<T>>>;
  /** The status of a new object; default `{}` for kinds with status. */
  readonly initialStatus?: (object: T, context: RuleContext) => unknown;
  applyDefaults?(object: T, context: RuleContext): void;
  prepareForCreate?(object: T, context: RuleContext): void;
  prepareForUpdate?(object: T, old: T, context: RuleContext): void;
  prepareForStatusUpdate?(object: T, old: T, context: RuleContext): void;
  validate(object: T, context: RuleContext): Causes;
  validateUpdate(object: T, old: T, context: RuleContext): Causes;
  validateStatusUpdate?(object: T, old: T, context: RuleContext): Causes;
  warnings?(object: T, old: T | undefined): string[];
  statusWarnings?(object: T): string[];
}

interface WithStatus extends KubernetesObject {
  spec?: unknown;
  status?: unknown;
}

/** Builds a kind's full rules from its kind-specific parts. */
export function defineKind<T extends KubernetesObject>(kind: KindDefinition<T>): KindRules<T> {
  return {
    generation: kind.specChanged !== undefined,
    unconditionalUpdate: kind.unconditionalUpdate ?? true,
    createOnUpdate: kind.createOnUpdate ?? false,
    hasStatus: kind.hasStatus,
    nameRule: kind.nameRule,
    fieldSelectors: kind.fieldSelectors ?? {},
    applyDefaults: (object, context) => kind.applyDefaults?.(object, context),
    warnings: (object, old) => kind.warnings?.(object, old) ?? [],
    statusWarnings: (object) => kind.statusWarnings?.(object) ?? [],
    ...preparation(kind),
    ...validation(kind),
  };
}

function preparation<T extends KubernetesObject>(kind: KindDefinition<T>) {
  return {
    prepareForCreate(object: T, context: RuleContext): void {
      if (kind.specChanged) object.metadata.generation = 1;
      if (kind.hasStatus)
        (object as WithStatus).status = kind.initialStatus?.(object, context) ?? {};
      kind.prepareForCreate?.(object, context);
    },
    prepareForUpdate(object: T, old: T, context: RuleContext): void {
      keepGeneration(object, old);
      if (kind.hasStatus) copyFieldFromOld(object, old, 'status');
      kind.prepareForUpdate?.(object, old, context);
      if (kind.specChanged?.(object, old) === true) {
        object.metadata.generation = (old.metadata.generation ?? 0) + 1;
      }
      keepSystemMetadata(object, old);
    },
    prepareForStatusUpdate(object: T, old: T, context: RuleContext): void {
      keepGeneration(object, old);
      copyFieldFromOld(object, old, 'spec');
      if (kind.statusKeepsMetadata === true) keepUserMetadata(object, old);
      kind.prepareForStatusUpdate?.(object, old, context);
      keepSystemMetadata(object, old);
    },
  };
}

function validation<T extends KubernetesObject>(kind: KindDefinition<T>) {
  const anyName = { namespaced: kind.namespaced, nameRule: pathSegmentName };
  const commonUpdate = (object: T, old: T) => [
    ...validateObjectMeta(object.metadata, anyName),
    ...validateObjectMetaUpdate(object.metadata, old.metadata),
  ];
  return {
    validate(object: T, context: RuleContext) {
      const causes = firstCauses(kind.validate(object, context));
      return causes.length > 0 ? causes : firstCauses(validateObjectMeta(object.metadata, anyName));
    },
    validateUpdate: (object: T, old: T, context: RuleContext) =>
      firstCauses([...commonUpdate(object, old), ...kind.validateUpdate(object, old, context)]),
    validateStatusUpdate: (object: T, old: T, context: RuleContext) =>
      firstCauses([
        ...commonUpdate(object, old),
        ...(kind.validateStatusUpdate?.(object, old, context) ?? []),
      ]),
  };
}

/** The usual meaning of "changed" for the generation: the spec differs. */
export function specDiffers(object: WithStatus, old: WithStatus): boolean {
  return !decodedEqual(object.spec, old.spec);
}

function keepGeneration(object: KubernetesObject, old: KubernetesObject): void {
  if (old.metadata.generation === undefined) delete object.metadata.generation;
  else object.metadata.generation = old.metadata.generation;
}

/** Copies the field from the old object by reference. */
export function copyFieldFromOld(
  object: WithStatus,
  old: WithStatus,
  field: 'spec' | 'status',
): void {
  if (old[field] === undefined) delete object[field];
  else object[field] = old[field];
}

const USER_METADATA = ['labels', 'annotations', 'finalizers', 'ownerReferences'] as const;

function keepUserMetadata(object: KubernetesObject, old: KubernetesObject): void {
  for (const field of USER_METADATA) delete object.metadata[field];
  for (const field of USER_METADATA) {
    const value = old.metadata[field];
    if (value !== undefined) Object.assign(object.metadata, { [field]: value });
  }
}

/**
 * API-306, API-407: an update cannot change or remove the metadata that the server sets, such as
 * `creationTimestamp`.
 */
function keepSystemMetadata(
  { metadata }: KubernetesObject,
  { metadata: old }: KubernetesObject,
): void {
  if ((metadata.uid ?? '') === '' && old.uid !== undefined) metadata.uid = old.uid;
  if (old.creationTimestamp !== undefined) metadata.creationTimestamp = old.creationTimestamp;
  if (old.deletionTimestamp !== undefined) metadata.deletionTimestamp = old.deletionTimestamp;
  metadata.deletionGracePeriodSeconds ??= old.deletionGracePeriodSeconds;
  if (metadata.deletionGracePeriodSeconds === undefined) delete metadata.deletionGracePeriodSeconds;
  delete metadata.selfLink;
}
