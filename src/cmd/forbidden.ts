// When the API server answers Forbidden to a command that copies data, adds an error code and a
// next step.
import { isForbidden } from '../core/api/meta/status-error.ts';
import { errorMessage, OrdinalError } from '../core/base/errors.ts';

/**
 * Matches an RBAC denial. Admission rejections are also Forbidden, but more permissions would not
 * help with them.
 */
const RBAC_DENIAL = / cannot \w+ resource "/;

/** Throws OrdinalError `ORD_FORBIDDEN` for a Forbidden error, and any other error unchanged. */
export function explainForbidden(cause: unknown): never {
  if (!isForbidden(cause)) throw cause;
  const message = errorMessage(cause);
  const action = RBAC_DENIAL.test(message)
    ? 'grant this permission, or bind the ClusterRole admin in that namespace, and run the command again; see "Permissions" in docs/guides/helper-pods.md'
    : 'change the policy or quota that the message names, and run the command again';
  throw new OrdinalError('ORD_FORBIDDEN', message, { action, cause });
}
