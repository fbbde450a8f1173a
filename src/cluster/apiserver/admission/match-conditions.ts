// Match conditions: expressions that must all be true before a webhook or a policy is asked.
import type { MatchCondition } from '../../../core/api/generated/types.ts';
import { forbidden } from '../../../core/api/meta/status-error.ts';
import type { AdmissionRequest } from './admission-request.ts';
import {
  conditionScope,
  evaluateInScope,
  ExpressionError,
  expressionScopeOf,
  type ExpressionScope,
} from './expressions.ts';
import type { ConvertedRequest } from './match-request.ts';

export interface HasMatchConditions {
  readonly matchConditions?: readonly MatchCondition[] | undefined;
  readonly failurePolicy?: string | undefined;
}

/**
 * True if all conditions hold. Throws 403 if one fails to evaluate and failures are not ignored.
 */
export function requestMeetsMatchConditions(
  request: AdmissionRequest,
  matched: ConvertedRequest,
  conditional: HasMatchConditions,
): boolean {
  if ((conditional.matchConditions ?? []).length === 0) return true;
  try {
    return evaluateMatchConditions(expressionScopeOf(request, matched), conditional);
  } catch (error) {
    if (!(error instanceof ExpressionError)) throw error;
    throw forbidden(request.target.resource, matched.subject.name, error.message);
  }
}

/**
 * True if all conditions hold. A false condition takes precedence over errors in the others.
 * Otherwise an error throws ExpressionError, unless the failure policy is Ignore.
 */
export function evaluateMatchConditions(
  scope: ExpressionScope,
  { matchConditions = [], failurePolicy }: HasMatchConditions,
): boolean {
  const failures: string[] = [];
  const own = conditionScope(scope);
  for (const { expression } of matchConditions) {
    try {
      if (evaluateInScope(own, expression) === false) return false;
    } catch (error) {
      if (!(error instanceof ExpressionError)) throw error;
      failures.push(error.message);
    }
  }
  if (failures.length === 0) return true;
  if (failurePolicy === 'Ignore') return false;
  throw new ExpressionError(failures.length === 1 ? failures[0] : `[${failures.join(', ')}]`);
}
