// OrdinalError as the library exports it. It is the same class, but its code is any string, because
// programs construct it with codes of their own and compare it with codes of other versions.
import { OrdinalError as InternalError } from './errors.ts';

export interface OrdinalError extends Error {
  /** Stable. Ordinal's own codes begin with `ORD_` and are listed in docs/reference/errors.md. */
  readonly code: string;
  /** What the user can do about it, in one sentence. */
  readonly action: string | undefined;
}

interface OrdinalErrorConstructor extends Omit<typeof InternalError, 'prototype'> {
  new (code: string, message: string, options?: { action?: string; cause?: unknown }): OrdinalError;
  readonly prototype: OrdinalError;
}

export const OrdinalError = InternalError as OrdinalErrorConstructor;
