// PATCH of an object or its status (API-601 … API-607).
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { typesAt } from '../../../core/api/meta/type-model.ts';
import type { ObjectResponse } from '../api-request.ts';
import { requireObject } from '../registry/object-store.ts';
import { methodNotAllowed } from '../request-info.ts';
import { APPLY_TYPE } from './apply-patch.ts';
import { applyWithStrategy } from './apply.ts';
import { assertNameMatchesPath, ensureNamespaceMatchesPath } from './body.ts';
import { objectResponse, targetOf } from './get.ts';
import { ruleContextAt, type HandlerContext, type ResourceRequest } from './handler-context.ts';
import { readPatch, requirePatchType } from './patch-body.ts';
import { updateObject, updateStrategyForRequest, type UpdateStrategy } from './update-object.ts';
import { withWarningsOnError } from './warned.ts';
import { parseWriteOptions } from './write-options.ts';

export function handlePatch(
  context: HandlerContext,
  target: ResourceRequest,
): Promise<ObjectResponse> {
  return patchWithStrategy(context, target, updateStrategyForRequest(target));
}

/** Handles a PATCH with the given strategy, which prepares and validates the result. */
export async function patchWithStrategy(
  context: HandlerContext,
  target: ResourceRequest,
  strategy: UpdateStrategy,
): Promise<ObjectResponse> {
  const { resource, request, info, rules } = target;
  if (info.name === '') throw methodNotAllowed();
  requirePatchType(request, resource);
  if (request.contentType === APPLY_TYPE) return applyWithStrategy(context, target, strategy);
  const { dryRun, fieldValidation } = parseWriteOptions(request.query, 'PatchOptions');
  requireObject(context.store, targetOf(target));
  const model = typesAt(context.ruleSettings.emulatedVersion);
  const patch = readPatch(request, resource, fieldValidation, model);
  let patchWarnings: readonly string[] = [];
  const want = (current: KubernetesObject): KubernetesObject => {
    const { object, warnings } = patch.apply(current);
    patchWarnings = warnings;
    assertNameMatchesPath(object, target);
    ensureNamespaceMatchesPath(object, target);
    rules.applyDefaults(object, ruleContextAt(context));
    return object;
  };
  const options = { dryRun, strategy, want, uidIsPrecondition: false };
  const update = () => updateObject(context, target, options);
  const { stored, warnings } = await withWarningsOnError(() => patchWarnings, update);
  return objectResponse(target, stored, { warnings: [...patchWarnings, ...warnings] });
}
