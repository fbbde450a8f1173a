// A failure of one registry. The client combines all failures of a pull into an ImagePullError.

/**
 * `missing`: no such image, or access denied. `unreachable`: no connection. `failing`: timeouts,
 * server errors or rate limits. `invalid`: the response cannot be used.
 */
export type FailureKind = 'missing' | 'unreachable' | 'failing' | 'invalid';

export interface FailureDetails {
  /** The host and its own words, for a denial and for a missing image. */
  readonly answer?: string;
  /** The registry said 404. */
  readonly notFound?: boolean;
  /** The status was 401 or 403. Anonymous users also get that for images that do not exist. */
  readonly denied?: boolean;
  /** The status with which the registry refused the request. */
  readonly statusCode?: number;
  /** What the user can do about it, one sentence. */
  readonly advice?: string | undefined;
  /** Set for a transient failure: the minimum delay before a retry, which may be 0. */
  readonly retryAfterMs?: number | undefined;
  readonly cause?: unknown;
}

export class RegistryFailure extends Error {
  override name = 'RegistryFailure';
  readonly kind: FailureKind;
  readonly notFound: boolean;
  readonly denied: boolean;
  readonly statusCode: number | undefined;
  readonly answer: string | undefined;
  readonly advice: string | undefined;
  readonly retryAfterMs: number | undefined;

  /** `message` is printed after the image's name, and should name the registry host. */
  constructor(kind: FailureKind, message: string, details: FailureDetails = {}) {
    const { notFound = false, denied = false, advice, retryAfterMs, cause } = details;
    super(message, cause === undefined ? undefined : { cause });
    this.kind = kind;
    this.notFound = notFound;
    this.denied = denied;
    this.statusCode = details.statusCode;
    this.answer = details.answer;
    this.advice = advice;
    this.retryAfterMs = retryAfterMs;
  }
}

export function invalidContentFailure(
  message: string,
  details: FailureDetails = {},
): RegistryFailure {
  return new RegistryFailure('invalid', message, details);
}
