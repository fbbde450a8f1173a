// SelfSubjectReview (`kubectl auth whoami`) and TokenReview (API-1106).
import { isBlank } from '../../../../core/api/core/field-rules.ts';
import type { SelfSubjectReview, TokenReview } from '../../../../core/api/generated/types.ts';
import { badRequest } from '../../../../core/api/meta/status-error.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import type { UserInfo } from '../../api-request.ts';
import type { Handler } from '../handler-context.ts';
import { replyToReview } from './review.ts';

/** Returns the caller's identity. */
export const handleSelfSubjectReview: Handler = (context, target) =>
  replyToReview<SelfSubjectReview>(context, target, ({ apiVersion, kind }) => ({
    apiVersion,
    kind,
    metadata: { creationTimestamp: formatTime(context.clock.now()) },
    status: { userInfo: userInfo(target.request.user) },
  }));

/** Authenticates a token. Throws 400 without one. */
export const handleTokenReview: Handler = (context, target) =>
  replyToReview<TokenReview>(context, target, (review) => {
    const { token, audiences = [] } = review.spec;
    if (isBlank(token)) throw badRequest('token is required for TokenReview in authentication');
    const result = context.reviewToken(token, audiences.length === 0 ? undefined : audiences);
    if ('error' in result) return { ...review, status: { user: {}, error: result.error } };
    const status = {
      authenticated: true,
      user: userInfo(result.user),
      audiences: [...result.audiences],
    };
    return { ...review, status };
  });

function userInfo({ name, uid, groups, extra = {} }: UserInfo) {
  const entries = Object.entries(extra).map(([key, values]): [string, string[]] => [
    key,
    [...values],
  ]);
  return {
    username: name,
    ...(uid === '' ? {} : { uid }),
    groups: [...groups],
    ...(entries.length === 0 ? {} : { extra: Object.fromEntries(entries) }),
  };
}
