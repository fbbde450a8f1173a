// Go knows an empty list or map from one that is absent, and shows which it was when it refuses the
// value. Our objects have neither, so the errors of a write take it from the body.
import { isJsonObject, type Json } from '../../../core/api/meta/object.ts';
import { invalid, isInvalid, StatusError } from '../../../core/api/meta/status-error.ts';
import type { StatusCause } from '../../../core/api/meta/status-error.ts';

const SHOWN_NULL = /^((?:Invalid|Unsupported) value: )null(?=:)/;

/** Does `work`; what its StatusError shows as null is as `body` has it. */
export async function asWritten<T>(body: Json, work: () => Promise<T>): Promise<T> {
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
  // A spec itself is never null to Go: an Ingress shows the rules that its spec lacks.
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
