// Stores the result of an apply as an update, or as a create if the object does not exist (API-640,
// API-652).
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { conflict, isAlreadyExists, isNotFound } from '../../../core/api/meta/status-error.ts';
import { typesAt } from '../../../core/api/meta/type-model.ts';
import type { ObjectResponse } from '../api-request.ts';
import { objectKey } from '../registry/object-keys.ts';
import { readApplyPatch, type ApplyPatch } from './apply-patch.ts';
import { assertNameMatchesPath, ensureNamespaceMatchesPath } from './body.ts';
import { createDecodedObject } from './create-object.ts';
import { fieldManagement } from './field-tracking.ts';
import { objectResponse, targetOf } from './get.ts';
import { ruleContextAt, type HandlerContext, type ResourceRequest } from './handler-context.ts';
import { updateObject, type UpdateStrategy } from './update-object.ts';
import { withWarningsOnError } from './warned.ts';

/** The maximum attempts of an apply whose object is concurrently created or deleted. */
const APPLY_TRIES_MAX = 5;

/**
 * Handles a server-side apply. `strategy` prepares and validates the result for the resource or
 * subresource.
 */
export async function applyWithStrategy(
  context: HandlerContext,
  target: ResourceRequest,
  strategy: UpdateStrategy,
): Promise<ObjectResponse> {
  const { resource, request, info } = target;
  const patch = await readApplyPatch(
    request,
    resource,
    typesAt(context.ruleSettings.emulatedVersion),
  );
  const key = objectKey(resource, targetOf(target));
  for (let tries = 1; ; tries++) {
    const isThere = context.store.getLatest(key) !== undefined;
    try {
      if (isThere || info.subresource !== '') {
        return await applyToLive(context, target, { patch, strategy });
      }
      return await applyToNothing(context, target, patch);
    } catch (error) {
      const raced = isThere ? isNotFound(error) : isAlreadyExists(error);
      if (!raced || info.subresource !== '' || tries >= APPLY_TRIES_MAX) throw error;
    }
  }
}

async function applyToLive(
  context: HandlerContext,
  target: ResourceRequest,
  { patch, strategy }: { patch: ApplyPatch; strategy: UpdateStrategy },
): Promise<ObjectResponse> {
  const want = (current: KubernetesObject) => wanted(context, target, { patch, live: current });
  const { dryRun } = patch;
  const options = { dryRun, strategy, want, tracked: true, uidIsPrecondition: false };
  const update = () => updateObject(context, target, options);
  const { stored, warnings } = await withWarningsOnError(() => patch.warnings, update);
  return objectResponse(target, stored, { warnings: [...patch.warnings, ...warnings] });
}

async function applyToNothing(
  context: HandlerContext,
  target: ResourceRequest,
  patch: ApplyPatch,
): Promise<ObjectResponse> {
  const object = wanted(context, target, { patch, live: undefined });
  const { dryRun } = patch;
  const create = () => createDecodedObject(context, target, { object, dryRun, tracked: true });
  const { stored, warnings } = await withWarningsOnError(() => patch.warnings, create);
  const all = [...patch.warnings, ...warnings];
  return objectResponse(target, stored, { code: 201, warnings: all });
}

function wanted(
  context: HandlerContext,
  target: ResourceRequest,
  { patch, live }: { patch: ApplyPatch; live: KubernetesObject | undefined },
): KubernetesObject {
  const object = patch.apply(fieldManagement(context, target), live);
  const { metadata } = object;
  if (!live) {
    if ((metadata.uid ?? '') !== '') throw uidOfNobody(target, metadata.uid ?? '');
    delete metadata.resourceVersion;
  }
  ensureNamespaceMatchesPath(object, target);
  assertNameMatchesPath(object, target);
  target.rules.applyDefaults(object, { ...ruleContextAt(context), isApplied: true });
  return object;
}

function uidOfNobody({ resource, info }: ResourceRequest, uid: string) {
  const why = `the provided object specified uid ${uid}, and no existing object was found`;
  return conflict(resource, info.name, `uid mismatch: ${why}`);
}
