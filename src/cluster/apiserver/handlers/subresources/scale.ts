// The scale subresource of workloads (API-702, API-626), a small object through which clients read
// and write spec.replicas.
import { textAt, valueAt, withValueAt } from '../../../../core/api/apiextensions/member-path.ts';
import { defineBuiltinResource } from '../../../../core/api/define-resource.ts';
import type { LabelSelector, Scale } from '../../../../core/api/generated/types.ts';
import {
  managedFieldsAfterUpdate,
  type FieldManagement,
} from '../../../../core/api/meta/apply/field-manager.ts';
import { fieldElement } from '../../../../core/api/meta/apply/path-element.ts';
import {
  managedFieldsAfterScale,
  managedFieldsOfScale,
  type ScaledType,
} from '../../../../core/api/meta/apply/scale-mapping.ts';
import { fieldPath, invalidValue } from '../../../../core/api/meta/field-errors.ts';
import { formatSelector, selectorFromObject } from '../../../../core/api/meta/labels.ts';
import type { JsonObject, KubernetesObject } from '../../../../core/api/meta/object.ts';
import { internalError, invalid } from '../../../../core/api/meta/status-error.ts';
import { groupVersion } from '../../../../core/api/resource-definition.ts';
import { asSynthesizedObject, type ObjectResponse } from '../../api-request.ts';
import { APPLY_TYPE, readApplyPatch } from '../apply-patch.ts';
import { decodeBody, assertNameMatchesPath, ensureNamespaceMatchesPath } from '../body.ts';
import { managerOf, setManagedFields, typeManagementOf, workingCopy } from '../field-tracking.ts';
import { getRequestedObject, objectResponse } from '../get.ts';
import { ruleContextAt, type HandlerContext, type ResourceRequest } from '../handler-context.ts';
import { readPatch, requirePatchType } from '../patch-body.ts';
import { mainResourceUpdateStrategy, updateObject } from '../update-object.ts';
import { parseWriteOptions } from '../write-options.ts';

/** Scale as a resource of its own, for decoding and messages. */
const scaleResource = defineBuiltinResource('autoscaling/v1', ['scales', 'Scale'], { verbs: [] });

/** What the kinds with a scale have in common. */
interface Scalable extends KubernetesObject {
  spec?: { replicas?: number; selector?: LabelSelector };
  status?: { replicas?: number };
}

export function handleGetScale(context: HandlerContext, target: ResourceRequest): ObjectResponse {
  const { object } = getRequestedObject<Scalable>(context, target);
  requireReplicas(target, object);
  return objectResponse(target, asSynthesizedObject(scaleOf(target, object)));
}

export async function handleUpdateScale(
  context: HandlerContext,
  target: ResourceRequest,
): Promise<ObjectResponse> {
  const { dryRun, fieldValidation } = parseWriteOptions(target.request.query, 'UpdateOptions');
  const { object, warnings } = await decodeBody(target.request, scaleResource, fieldValidation);
  ensureNamespaceMatchesPath(object, target);
  assertNameMatchesPath(object, target);
  return writeScale(context, target, {
    dryRun,
    warnings,
    scale: (current) => tracked(context, target, { current, wanted: workingCopy(object) }),
    uidIsPrecondition: true,
  });
}

export async function handlePatchScale(
  context: HandlerContext,
  target: ResourceRequest,
): Promise<ObjectResponse> {
  requirePatchType(target.request, target.resource);
  if (target.request.contentType === APPLY_TYPE) return applyScale(context, target);
  const { dryRun, fieldValidation } = parseWriteOptions(target.request.query, 'PatchOptions');
  const patch = readPatch(target.request, scaleResource, fieldValidation);
  const warnings: string[] = [];
  return writeScale(context, target, {
    dryRun,
    warnings,
    scale: (current) => {
      const patched = patch.apply(scaleOf(target, current) as unknown as KubernetesObject);
      warnings.splice(0, warnings.length, ...patched.warnings);
      ensureNamespaceMatchesPath(patched.object, target);
      assertNameMatchesPath(patched.object, target);
      return tracked(context, target, { current, wanted: patched.object });
    },
    uidIsPrecondition: false,
  });
}

async function applyScale(
  context: HandlerContext,
  target: ResourceRequest,
): Promise<ObjectResponse> {
  const patch = await readApplyPatch(target.request, scaleResource);
  return writeScale(context, target, {
    dryRun: patch.dryRun,
    warnings: patch.warnings,
    scale: (current) => {
      const object = patch.apply(scaleManagement(context), ownedScale(target, current));
      ensureNamespaceMatchesPath(object, target);
      assertNameMatchesPath(object, target);
      return object;
    },
    uidIsPrecondition: false,
  });
}

/** The field management settings for a Scale. */
function scaleManagement(context: HandlerContext): FieldManagement {
  const { now } = ruleContextAt(context);
  return { ...typeManagementOf(scaleResource), filter: (set) => set, subresource: 'scale', now };
}

/**
 * The Scale of a workload, with managedFields that show who owns the workload's replicas field
 * (API-649).
 */
function ownedScale(target: ResourceRequest, current: Scalable): KubernetesObject {
  const scale = scaleOf(target, current) as unknown as KubernetesObject;
  const owners = managedFieldsOfScale(current.metadata.managedFields, scaledType(target));
  setManagedFields(scale, owners);
  return scale;
}

/** Sets the managedFields of the desired Scale. */
function tracked(
  context: HandlerContext,
  target: ResourceRequest,
  { current, wanted }: { current: Scalable; wanted: KubernetesObject },
): KubernetesObject {
  const live = ownedScale(target, current);
  const manager = managerOf(target.request);
  const request = { live, object: wanted, manager };
  setManagedFields(wanted, managedFieldsAfterUpdate(scaleManagement(context), request));
  return wanted;
}

interface ScaleWrite {
  readonly dryRun: boolean;
  readonly warnings: readonly string[];
  /** Returns the desired Scale, including its managedFields. */
  readonly scale: (current: Scalable) => KubernetesObject;
  readonly uidIsPrecondition: boolean;
}

async function writeScale(
  context: HandlerContext,
  target: ResourceRequest,
  { dryRun, warnings, scale, uidIsPrecondition }: ScaleWrite,
): Promise<ObjectResponse> {
  const { stored, warnings: others } = await updateObject(context, target, {
    dryRun,
    shownAs: faceOf(target),
    uidIsPrecondition,
    tracked: true,
    strategy: mainResourceUpdateStrategy(target.rules),
    want: (current) => scaled(target, current as Scalable, scale(current as Scalable)),
  });
  const reply = scaleOf(target, stored.object as Scalable);
  return objectResponse(target, asSynthesizedObject(reply), { warnings: [...warnings, ...others] });
}

/**
 * Converts between a workload and its Scale, because admission webhooks and policies must see the
 * Scale.
 */
function faceOf(target: ResourceRequest) {
  return {
    kind: scaleResource,
    to: (object: KubernetesObject) =>
      scaleOf(target, object as Scalable) as unknown as KubernetesObject,
    from: (scale: KubernetesObject, object: KubernetesObject) =>
      withReplicas(target, object as Scalable, (scale as Scale).spec?.replicas ?? 0),
  };
}

function scaledType({ resource }: ResourceRequest): ScaledType {
  const apiVersion = groupVersion(resource);
  const path = resource.custom?.scale?.specReplicasPath;
  if (path === undefined) return { apiVersion };
  return { apiVersion, replicasPath: path.slice(1).split('.').map(fieldElement) };
}

/**
 * Returns the workload with the Scale's replica count. The Scale's UID and resourceVersion act as
 * preconditions.
 */
function scaled(target: ResourceRequest, current: Scalable, scale: Scale): Scalable {
  const { metadata, spec } = scale;
  const replicas = spec?.replicas ?? 0;
  const { custom } = target.resource;
  // The replicas of a custom resource are validated with the whole object.
  if (replicas < 0 && !custom) {
    const path = fieldPath('spec').child('replicas');
    const cause = invalidValue(path, replicas, 'must be greater than or equal to 0');
    throw invalid(scaleResource, current.metadata.name ?? '', [cause]);
  }
  const object = withReplicas(target, workingCopy(current), replicas);
  const { uid = '', resourceVersion = '' } = metadata ?? {};
  if (resourceVersion !== '') object.metadata.resourceVersion = resourceVersion;
  if (uid !== '') object.metadata.uid = uid;
  const before = current.metadata.managedFields;
  const owners = managedFieldsAfterScale(before, metadata?.managedFields, scaledType(target));
  setManagedFields(object, owners);
  return object;
}

function withReplicas({ resource }: ResourceRequest, object: Scalable, replicas: number): Scalable {
  const path = resource.custom?.scale?.specReplicasPath ?? '.spec.replicas';
  return withValueAt(object as unknown as JsonObject, path, replicas) as unknown as Scalable;
}

/** A custom resource without replicas has no scale (API-702). Throws 500. */
function requireReplicas({ resource }: ResourceRequest, object: Scalable): void {
  const path = resource.custom?.scale?.specReplicasPath;
  if (path === undefined || valueAt(object, path) !== undefined) return;
  throw internalError(`the spec replicas field ${JSON.stringify(path)} does not exist`);
}

function selectorOf({ resource }: ResourceRequest, object: Scalable): string {
  const { scale } = resource.custom ?? {};
  if (!scale) {
    const selector = object.spec?.selector;
    // A ReplicationController's selector is a plain label map.
    const labels = resource.group === '' ? { matchLabels: selector } : selector;
    return formatSelector(selectorFromObject(labels as LabelSelector | undefined));
  }
  const path = scale.labelSelectorPath ?? '';
  return path === '' ? '' : textAt(object, path);
}

function scaleOf(target: ResourceRequest, object: Scalable): JsonObject {
  const { name, namespace, uid, resourceVersion, creationTimestamp } = object.metadata;
  const { specReplicasPath, statusReplicasPath } = target.resource.custom?.scale ?? WORKLOAD;
  const selector = selectorOf(target, object);
  const replicas = numberAt(object, specReplicasPath);
  return {
    kind: 'Scale',
    apiVersion: 'autoscaling/v1',
    metadata: { name, namespace, uid, resourceVersion, creationTimestamp } as JsonObject,
    spec: replicas === 0 ? {} : { replicas },
    status: {
      replicas: numberAt(object, statusReplicasPath),
      ...(selector === '' ? {} : { selector }),
    },
  };
}

/** The replica fields of the built-in kinds. */
const WORKLOAD = { specReplicasPath: '.spec.replicas', statusReplicasPath: '.status.replicas' };

function numberAt(object: Scalable, path: string): number {
  const value = valueAt(object, path);
  return typeof value === 'number' ? value : 0;
}
