// Go's errors distinguish an empty list or map from an absent one. Our decoding drops empty ones,
// so the distinction is restored from the request body.
import { isJsonObject, type Json } from '../../../core/api/meta/object.ts';
import {
  invalid,
  isInvalid,
  StatusError,
  type StatusCause,
} from '../../../core/api/meta/status-error.ts';

const SHOWN_NULL = /^((?:Invalid|Unsupported) value: )null(?=:)/;

/**
 * Runs `work`. Where one of its validation errors shows null for a field that `body` has as an
 * empty list or map, the error is rewritten to show that empty value.
 */
export async function withEmptyValuesInErrors<T>(body: Json, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof StatusError) || !isInvalid(error)) throw error;
    const { name = '', group = '', kind = '', causes = [] } = error.status.details ?? {};
    const shown = causes.map((cause) => withEmpty(cause, body));
    if (shown.every((cause, index) => cause === causes[index])) throw error;
    const better = invalid({ group, kind }, name, shown);
    better.warnings = error.warnings;
    throw better;
  }
}

function withEmpty(cause: StatusCause, body: Json): StatusCause {
  const { field = '', message = '' } = cause;
  if (!SHOWN_NULL.test(message)) return cause;
  // Only an Ingress can have an error with a null value at `spec`, and that error refers to
  // `spec.rules`.
  const path = field === 'spec' ? 'spec.rules' : field;
  const written = path.split('.').reduce<Json>(memberOf, body);
  const isEmpty =
    typeof written === 'object' && written !== null && Object.keys(written).length === 0;
  if (!isEmpty) return cause;
  return { ...cause, message: message.replace(SHOWN_NULL, `$1${JSON.stringify(written)}`) };
}

function memberOf(value: Json, name: string): Json {
  return isJsonObject(value) ? (value[name] ?? null) : null;
}
