// Questions about who may do what: SelfSubjectAccessReview, SubjectAccessReview,
// LocalSubjectAccessReview (API-1106).
import {
  validateAccessReview,
  validateLocalAccessReview,
  validateSelfAccessReview,
} from '../../../../core/api/authorization/access-review-validation.ts';
import { ignoredSelectors } from '../../../../core/api/authorization/ignored-selectors.ts';
import type {
  FieldSelectorRequirement,
  LocalSubjectAccessReview,
  SelfSubjectAccessReview,
  SubjectAccessReview,
  SubjectAccessReviewSpec,
  SubjectAccessReviewStatus,
} from '../../../../core/api/generated/types.ts';
import type { UserInfo } from '../../api-request.ts';
import type { Attributes } from '../../authorization/attributes.ts';
import type { Handler, HandlerContext } from '../handler-context.ts';
import { replyToReview, throwIfReviewInvalid } from './review.ts';

type Wanted = Pick<SubjectAccessReviewSpec, 'resourceAttributes' | 'nonResourceAttributes'>;

/** Reports whether the caller may perform an action. */
export const handleSelfSubjectAccessReview: Handler = (context, target) =>
  replyToReview<SelfSubjectAccessReview>(context, target, (review) => {
    throwIfReviewInvalid(target, validateSelfAccessReview(review));
    const status = judge(context, target.request.user, review.spec);
    return { ...review, status };
  });

/** Reports whether the user named in the review may perform an action. */
export const handleSubjectAccessReview: Handler = (context, target) =>
  replyToReview<SubjectAccessReview>(context, target, (review) => {
    throwIfReviewInvalid(target, validateAccessReview(review));
    return { ...review, status: judge(context, userOf(review.spec), review.spec) };
  });

/**
 * Reports whether the user named in the review may perform an action in the request's namespace.
 */
export const handleLocalSubjectAccessReview: Handler = (context, target) =>
  replyToReview<LocalSubjectAccessReview>(context, target, (review) => {
    throwIfReviewInvalid(target, validateLocalAccessReview(review));
    return { ...review, status: judge(context, userOf(review.spec), review.spec) };
  });

function judge(
  { authorizer }: HandlerContext,
  user: UserInfo,
  spec: Wanted,
): SubjectAccessReviewStatus {
  const { allowed, reason } = authorizer.decide(user, attributesOf(spec));
  const evaluationError = ignoredSelectors(spec.resourceAttributes ?? {});
  return {
    allowed,
    ...(reason === '' ? {} : { reason }),
    ...(evaluationError === '' ? {} : { evaluationError }),
  };
}

function userOf({ user = '', uid = '', groups = [] }: SubjectAccessReviewSpec): UserInfo {
  return { name: user, uid, groups };
}

function attributesOf({
  resourceAttributes: wanted,
  nonResourceAttributes: path,
}: Wanted): Attributes {
  if (!wanted) return { verb: path?.verb ?? '', path: path?.path ?? '' };
  const { verb = '', group = '', resource = '', subresource = '' } = wanted;
  const { namespace = '', name = '' } = wanted;
  const fieldSelector = equalities(wanted.fieldSelector?.requirements ?? []);
  return { verb, group, resource, subresource, namespace, name, fieldSelector };
}

/** Builds a field selector from the requirements that allow exactly one value. */
function equalities(requirements: readonly FieldSelectorRequirement[]): string {
  return requirements
    .filter(({ operator, values }) => operator === 'In' && values?.length === 1)
    .map(({ key, values }) => `${key}=${values?.[0] ?? ''}`)
    .join(',');
}
