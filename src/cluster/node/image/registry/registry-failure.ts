// What can go wrong with one registry. The client makes an ImagePullError of the failures that it
// met on the way.

/**
 * `missing`: no such image, or not for us. `unreachable`: nobody answers there. `failing`: it
 * answers, but slowly, with errors or "not now". `invalid`: what it sent can't be used.
 */
export type FailureKind = 'missing' | 'unreachable' | 'failing' | 'invalid';

export interface FailureDetails {
  /** The registry said 404. */
  readonly notFound?: boolean;
  /** The registry said 401 or 403. Strangers hear that also of what does not exist. */
  readonly denied?: boolean;
  /** What the user can do about it, one sentence. */
  readonly advice?: string | undefined;
  /** It may pass: try again after so long, or with 0 when you like. Absent: not soon. */
  readonly retryAfterMs?: number | undefined;
  readonly cause?: unknown;
}

export class RegistryFailure extends Error {
  override name = 'RegistryFailure';
  readonly kind: FailureKind;
  readonly notFound: boolean;
  readonly denied: boolean;
  readonly advice: string | undefined;
  readonly retryAfterMs: number | undefined;

  /** `message` goes after the image's name and names the host. */
  constructor(kind: FailureKind, message: string, details: FailureDetails = {}) {
    const { notFound = false, denied = false, advice, retryAfterMs, cause } = details;
    super(message, cause === undefined ? undefined : { cause });
    this.kind = kind;
    this.notFound = notFound;
    this.denied = denied;
    this.advice = advice;
    this.retryAfterMs = retryAfterMs;
  }
}

export function invalid(message: string, details: FailureDetails = {}): RegistryFailure {
  return new RegistryFailure('invalid', message, details);
}
