// The common handling of reviews, which are decoded and answered but not stored (API-1106).
import type { Causes } from '../../../../core/api/core/field-rules.ts';
import { firstCauses } from '../../../../core/api/meta/field-errors.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { invalid } from '../../../../core/api/meta/status-error.ts';
import { asSynthesizedObject, type ObjectResponse } from '../../api-request.ts';
import { methodNotAllowed } from '../../request-info.ts';
import { decodeBody, ensureNamespaceMatchesPath } from '../body.ts';
import { trackFields } from '../field-tracking.ts';
import { objectResponse } from '../get.ts';
import type { HandlerContext, ResourceRequest } from '../handler-context.ts';
import { withWarningsOnError } from '../warned.ts';
import { parseWriteOptions } from '../write-options.ts';

/** Replies with the result of `respond`. */
export async function replyToReview<T extends KubernetesObject>(
  context: HandlerContext,
  target: ResourceRequest,
  respond: (review: T) => T,
): Promise<ObjectResponse> {
  const { request, resource, info } = target;
  if (resource.namespaced && info.namespace === '') throw methodNotAllowed();
  const { fieldValidation } = parseWriteOptions(request.query, 'CreateOptions');
  const { object, warnings } = await decodeBody(request, resource, fieldValidation);
  const reply = await withWarningsOnError(
    () => warnings,
    async () => {
      ensureNamespaceMatchesPath(object, target);
      trackFields(context, target, { object, old: undefined });
      return respond(object as T);
    },
  );
  return objectResponse(target, asSynthesizedObject(reply), { code: 201, warnings });
}

/** Throws 422 when there are causes; in such errors reviews have neither kind nor name. */
export function throwIfReviewInvalid({ resource }: ResourceRequest, causes: Causes): void {
  const list = firstCauses(causes);
  if (list.length > 0) throw invalid({ group: resource.group, kind: '' }, '', list);
}
