// Rules of docs/semantics/kubernetes-api.md about reasons of failures.
import { expect, test } from 'vitest';
import { isExpired, isNotFound, statusError, type StatusReason } from './status-error.ts';

test('API-316: Gone and Expired are both 410, and isExpired() accepts both', () => {
  for (const reason of ['Gone', 'Expired'] as const) {
    const error = statusError(reason, 'too old');
    expect(error.code).toBe(410);
    expect(isExpired(error)).toBe(true);
    expect(isNotFound(error)).toBe(false);
  }
  expect(isExpired(statusError('NotFound', 'gone'))).toBe(false);
});

test('API-322, API-321, API-328: retryable reasons have the status codes 500, 504, 503 and 429', () => {
  const codes = (...reasons: StatusReason[]) =>
    reasons.map(
      (reason) => statusError(reason, 'later', { details: { retryAfterSeconds: 1 } }).code,
    );
  expect(codes('ServerTimeout', 'Timeout', 'ServiceUnavailable', 'TooManyRequests')).toEqual([
    500, 504, 503, 429,
  ]);
});
