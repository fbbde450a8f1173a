// Admits, validates and stores an update, for PUT, PATCH and the subresources.
import { signingApprovalRules } from '../../../core/api/certificates/signing-request-rules.ts';
import { copyFieldFromOld } from '../../../core/api/define-kind.ts';
import type { KindRules, RuleContext } from '../../../core/api/kind-rules.ts';
import { fieldPath, invalidValue } from '../../../core/api/meta/field-errors.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import {
  conflict,
  invalid,
  OBJECT_MODIFIED,
  statusError,
  type StatusCause,
} from '../../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import {
  admissionRequest,
  type AdmissionRequest,
  type SubresourceView,
} from '../admission/admission-request.ts';
import { runValidatingAdmission, runMutatingAdmission } from '../admission/admission.ts';
import { thenMaybeAsync } from '../admission/maybe-async.ts';
import type { StoredObject } from '../api-request.ts';
import { changeObject, type ObjectChange } from '../registry/object-store.ts';
import { withResourceVersion } from '../registry/stored-view.ts';
import { behaviourOf } from '../served-kinds.ts';
import { throwIfInvalid } from './create-object.ts';
import { dropDuplicateOwners } from './duplicate-owners.ts';
import { keepManagedFieldsTimes, trackFields } from './field-tracking.ts';
import { targetOf } from './get.ts';
import { ruleContextAt, type HandlerContext, type ResourceRequest } from './handler-context.ts';
import { parseUintErrorText, parseResourceVersion } from './list-options.ts';
import { checkUid } from './preconditions.ts';
import { ingressUpdateWarnings } from './unattended-kinds.ts';

/**
 * How an update is prepared and validated. The main resource, its status and other subresources
 * each have their own strategy.
 */
export interface UpdateStrategy {
  prepare(object: KubernetesObject, old: KubernetesObject, context: RuleContext): void;
  validate(object: KubernetesObject, old: KubernetesObject, context: RuleContext): StatusCause[];
  /** Default: no warnings. */
  warnings?(object: KubernetesObject, old: KubernetesObject): string[];
}

export interface UpdateOptions {
  readonly dryRun: boolean;
  readonly strategy: UpdateStrategy;
  /**
   * Builds the desired object from the current one, as a private copy with defaults applied. It is
   * called again after a concurrent write.
   */
  readonly want: (current: KubernetesObject) => KubernetesObject;
  /**
   * True if `want` sets managedFields itself. Otherwise the request's field manager becomes the
   * owner of the changed fields.
   */
  readonly tracked?: boolean;
  /** What webhooks and policies are shown instead of the object. */
  readonly shownAs?: SubresourceView & { readonly kind: ResourceDefinition };
  /**
   * If true (PUT), a UID in the submitted object is a precondition. If false (PATCH), it is treated
   * as a change to the field.
   */
  readonly uidIsPrecondition: boolean;
}

export interface UpdateResult {
  readonly stored: StoredObject;
  readonly warnings: readonly string[];
}

/** Selects the kind's update strategy for the requested resource or subresource. */
export function updateStrategyForRequest({ rules, info }: ResourceRequest): UpdateStrategy {
  // Approving a certificate writes conditions: a part of the status (API-709).
  if (info.subresource === 'approval') return statusStrategy(signingApprovalRules);
  return info.subresource === 'status' ? statusStrategy(rules) : mainResourceUpdateStrategy(rules);
}

function statusStrategy(rules: KindRules): UpdateStrategy {
  return {
    prepare: (object, old, context) => rules.prepareForStatusUpdate(object, old, context),
    validate: (object, old, context) => rules.validateStatusUpdate(object, old, context),
    warnings: (object) => rules.statusWarnings(object),
  };
}

/** The rules of the kind for the main resource. */
export function mainResourceUpdateStrategy(rules: KindRules): UpdateStrategy {
  return {
    prepare: (object, old, context) => rules.prepareForUpdate(object, old, context),
    validate: (object, old, context) => rules.validateUpdate(object, old, context),
    warnings: (object, old) => rules.warnings(object, old),
  };
}

/**
 * Admits, validates and stores an update (API-304 … API-307, API-930). Throws 403, 404, 409, 422,
 * and 500 for an invalid resourceVersion.
 */
export async function updateObject(
  context: HandlerContext,
  target: ResourceRequest,
  options: UpdateOptions,
): Promise<UpdateResult> {
  let wanted: KubernetesObject | undefined;
  let before: KubernetesObject | undefined;
  let warnings: readonly string[] = [];
  let settle = () => {};
  const { dryRun } = options;
  const decide = (current: KubernetesObject): ObjectChange | Promise<ObjectChange> => {
    settle();
    const object = options.want(current);
    // A status write cannot change the spec. Reusing the stored spec object makes the later
    // comparison free.
    if (target.info.subresource === 'status') copyFieldFromOld(object, current, 'spec');
    wanted = object;
    before = current;
    checkPreconditions(target, { object, current, options });
    const updated = { operation: 'update', object, old: current, dryRun } as const;
    const { shownAs: face } = options;
    const shown = face ? { face, kind: face.kind } : {};
    const request = admissionRequest(context, target, { ...updated, ...shown });
    // For a PATCH, duplicate owners are dropped only after mutation.
    const repeated = options.uidIsPrecondition
      ? dropDuplicateOwners(object, 'before mutation')
      : [];
    if (!options.tracked) trackFields(context, target, { object, old: current });
    return thenMaybeAsync(checkUpdate(request, options.strategy), (checked) => {
      ({ settle } = checked);
      const added = ingressUpdateWarnings(context, target.resource, { object, old: current });
      warnings = [...repeated, ...checked.warnings, ...added];
      return endsDeletion(object) ? { action: 'delete' } : { action: 'put', object };
    });
  };
  try {
    const result = await changeObject(context.store, targetOf(target), { decide, dryRun });
    const { follow } = behaviourOf(target.resource);
    if (!dryRun) await follow?.(context, { before, after: result.deleted ? undefined : wanted });
    if (!result.deleted || !wanted) return { stored: result.stored, warnings };
    // The update completed the deletion, so reply with the requested state, which was never stored.
    return {
      stored: withResourceVersion(wanted, Number(wanted.metadata.resourceVersion)),
      warnings,
    };
  } finally {
    settle();
  }
}

interface CheckedUpdate {
  readonly warnings: readonly string[];
  /** Releases the pending allocations of the object. */
  readonly settle: () => void;
}

function checkUpdate(
  request: AdmissionRequest,
  strategy: UpdateStrategy,
): CheckedUpdate | Promise<CheckedUpdate> {
  return thenMaybeAsync(runMutatingAdmission(request), () => checkMutated(request, strategy));
}

function checkMutated(
  request: AdmissionRequest,
  strategy: UpdateStrategy,
): CheckedUpdate | Promise<CheckedUpdate> {
  const { context, target, object, old } = request;
  const current = old ?? object;
  const ruleContext = ruleContextAt(context);
  const repeated = dropDuplicateOwners(object, 'after mutation');
  strategy.prepare(object, current, ruleContext);
  // Compare only after system metadata is restored: Go clients send `creationTimestamp: null`.
  keepManagedFieldsTimes(object, current);
  throwIfInvalid(target, object, strategy.validate(object, current, ruleContext));
  const { checkEncoding } = behaviourOf(target.resource);
  if (checkEncoding) throwIfInvalid(target, object, checkEncoding(object, current, target.request));
  const allocation = context.serviceAllocator.allocate(target, object, current);
  const refused = (error: unknown): never => {
    allocation.settle();
    throw error;
  };
  const checked = (): CheckedUpdate => ({
    warnings: [...repeated, ...(strategy.warnings?.(object, current) ?? []), ...request.warnings],
    settle: () => allocation.settle(),
  });
  try {
    const admitted = runValidatingAdmission(request);
    return admitted ? admitted.then(checked, refused) : checked();
  } catch (error) {
    return refused(error);
  }
}

function checkPreconditions(
  target: ResourceRequest,
  {
    object,
    current,
    options,
  }: {
    object: KubernetesObject;
    current: KubernetesObject;
    options: UpdateOptions;
  },
): void {
  const { resource, rules } = target;
  const { metadata } = object;
  const name = target.info.name;
  if (options.uidIsPrecondition) checkUid(targetOf(target), metadata.uid, current);
  const version = metadata.resourceVersion ?? '';
  const asked = parseResourceVersion(version);
  if (asked === undefined) throw statusError('', parseUintErrorText(version));
  if (asked === 0 && !rules.unconditionalUpdate) {
    const path = fieldPath('metadata').child('resourceVersion');
    const cause = invalidValue(path, 0, 'must be specified for an update');
    throw invalid({ group: resource.group, kind: resource.resource }, name, [cause]);
  }
  if (asked !== 0 && version !== current.metadata.resourceVersion) {
    throw conflict(resource, name, OBJECT_MODIFIED);
  }
  metadata.resourceVersion = current.metadata.resourceVersion;
}

/** API-408: true if a terminating object has no finalizers and no grace period left. */
function endsDeletion(object: KubernetesObject): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds = 0, finalizers = [] } = object.metadata;
  if (deletionTimestamp === undefined || finalizers.length > 0) return false;
  const { spec } = object as { spec?: { finalizers?: readonly string[] } };
  const isNamespace = object.kind === 'Namespace' && object.apiVersion === 'v1';
  if (isNamespace && (spec?.finalizers ?? []).length > 0) return false;
  return deletionGracePeriodSeconds === 0;
}
