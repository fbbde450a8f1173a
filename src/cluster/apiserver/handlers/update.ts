// PUT of an object or its status (API-301, API-304 … API-307).
import { isNotFound } from '../../../core/api/meta/status-error.ts';
import { typesAt } from '../../../core/api/meta/type-model.ts';
import type { ObjectResponse } from '../api-request.ts';
import { methodNotAllowed } from '../request-info.ts';
import {
  assertNameMatchesPath,
  decodeBody,
  ensureNamespaceMatchesPath,
  type DecodedBody,
} from './body.ts';
import { createDecodedObject } from './create-object.ts';
import { withEmptyValuesInErrors } from './empty-values-in-errors.ts';
import { workingCopy } from './field-tracking.ts';
import { objectResponse, targetOf } from './get.ts';
import { ruleContextAt, type HandlerContext, type ResourceRequest } from './handler-context.ts';
import { checkUid } from './preconditions.ts';
import { updateObject, updateStrategyForRequest, type UpdateStrategy } from './update-object.ts';
import { withWarningsOnError } from './warned.ts';
import { parseWriteOptions } from './write-options.ts';

export function handleUpdate(
  context: HandlerContext,
  target: ResourceRequest,
): Promise<ObjectResponse> {
  return putWithStrategy(context, target, updateStrategyForRequest(target));
}

/** Handles a PUT with the given strategy, which prepares and validates the object. */
export async function putWithStrategy(
  context: HandlerContext,
  target: ResourceRequest,
  strategy: UpdateStrategy,
): Promise<ObjectResponse> {
  const { resource, info, request } = target;
  if (info.name === '') throw methodNotAllowed();
  const { dryRun, fieldValidation } = parseWriteOptions(request.query, 'UpdateOptions');
  const model = typesAt(context.ruleSettings.emulatedVersion);
  const body = await decodeBody(request, resource, fieldValidation, model);
  const put = () => putDecoded(context, target, { body, dryRun, strategy });
  return withWarningsOnError(
    () => body.warnings,
    () => withEmptyValuesInErrors(body.value, put),
  );
}

interface DecodedPut {
  readonly body: DecodedBody;
  readonly dryRun: boolean;
  readonly strategy: UpdateStrategy;
}

async function putDecoded(
  context: HandlerContext,
  target: ResourceRequest,
  { body, dryRun, strategy }: DecodedPut,
): Promise<ObjectResponse> {
  const { info, rules } = target;
  ensureNamespaceMatchesPath(body.object, target);
  assertNameMatchesPath(body.object, target);
  rules.applyDefaults(body.object, ruleContextAt(context));
  try {
    const { stored, warnings } = await updateObject(context, target, {
      dryRun,
      strategy,
      want: () => workingCopy(body.object),
      uidIsPrecondition: true,
    });
    return objectResponse(target, stored, { warnings: [...body.warnings, ...warnings] });
  } catch (error) {
    if (!isNotFound(error) || !rules.createOnUpdate || info.subresource !== '') throw error;
  }
  const { object } = body;
  checkUid(targetOf(target), object.metadata.uid, undefined);
  delete object.metadata.resourceVersion;
  const { stored, warnings } = await createDecodedObject(context, target, { object, dryRun });
  return objectResponse(target, stored, { code: 201, warnings: [...body.warnings, ...warnings] });
}
