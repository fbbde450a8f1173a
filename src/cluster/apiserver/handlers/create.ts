// POST to a collection (API-301 … API-307).
import { typesAt } from '../../../core/api/meta/type-model.ts';
import type { ObjectResponse } from '../api-request.ts';
import { methodNotAllowed } from '../request-info.ts';
import { decodeBody, ensureNamespaceMatchesPath } from './body.ts';
import { createDecodedObject } from './create-object.ts';
import { withEmptyValuesInErrors } from './empty-values-in-errors.ts';
import { objectResponse } from './get.ts';
import { ruleContextAt, type HandlerContext, type ResourceRequest } from './handler-context.ts';
import { withWarningsOnError } from './warned.ts';
import { parseWriteOptions } from './write-options.ts';

export async function handleCreate(
  context: HandlerContext,
  target: ResourceRequest,
): Promise<ObjectResponse> {
  const { resource, info, request, rules } = target;
  // For custom resources, a name in the path is ignored in favour of the body's.
  const isUnnamed = info.name === '' || resource.custom !== undefined;
  const isCollection = isUnnamed && (!resource.namespaced || info.namespace !== '');
  if (!isCollection) throw methodNotAllowed();
  const { dryRun, fieldValidation } = parseWriteOptions(request.query, 'CreateOptions');
  const model = typesAt(context.ruleSettings.emulatedVersion);
  const body = await decodeBody(request, resource, fieldValidation, model);
  const { object } = body;
  const create = async () => {
    ensureNamespaceMatchesPath(object, target);
    rules.applyDefaults(object, ruleContextAt(context));
    return createDecodedObject(context, target, { object, dryRun });
  };
  const { stored, warnings } = await withWarningsOnError(
    () => body.warnings,
    () => withEmptyValuesInErrors(body.value, create),
  );
  return objectResponse(target, stored, { code: 201, warnings: [...body.warnings, ...warnings] });
}
