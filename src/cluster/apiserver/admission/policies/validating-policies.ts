// Evaluates ValidatingAdmissionPolicies, and takes the validation actions of their bindings.
import type {
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
  Validation,
} from '../../../../core/api/generated/types.ts';
import { forbidden, StatusError } from '../../../../core/api/meta/status-error.ts';
import {
  validatingPolicies,
  validatingPolicyBindings,
} from '../../../../core/api/other-resources.ts';
import type { AdmissionRequest } from '../admission-request.ts';
import {
  evaluateInScope,
  ExpressionError,
  OutOfBudgetError,
  whenExpressionsLoad,
  type ExpressionScope,
} from '../expressions.ts';
import { isExemptFromAdmission, matchRequest } from '../match-request.ts';
import { allMaybeAsync, thenMaybeAsync } from '../maybe-async.ts';
import {
  meetsPolicyConditions,
  policyMatchesOf,
  scopeOfPolicyMatch,
  type PolicyMatch,
} from './policy-bindings.ts';

type ValidatingMeeting = PolicyMatch<ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding>;

const kinds = { policies: validatingPolicies, bindings: validatingPolicyBindings };
const MESSAGE_BYTES_MAX = 5 * 1024;
const ANNOTATION_MAX = 10 * 1024;
const CODES: Readonly<Record<string, number>> = {
  Forbidden: 403,
  Unauthorized: 401,
  RequestEntityTooLarge: 413,
  Invalid: 422,
};

interface Violation {
  readonly message: string;
  readonly reason: string;
  /** The index of the failed validation; 0 for errors of the whole policy. */
  readonly index: number;
}

/**
 * Throws the first denial. Returns a promise only if CEL has to be loaded or objects have to be
 * converted.
 */
export function validateByPolicies(request: AdmissionRequest): void | Promise<void> {
  if (isExemptFromAdmission(request)) return undefined;
  const meetings = [...builtInMeetings(request), ...policyMatchesOf(request, kinds)];
  if (meetings.length === 0) return undefined;
  return thenMaybeAsync(whenExpressionsLoad(), () => {
    const found = meetings.map((meeting) => violationsOf(request, meeting));
    return thenMaybeAsync(allMaybeAsync(found), (violations) =>
      decide(request, meetings, violations),
    );
  });
}

function builtInMeetings(request: AdmissionRequest): ValidatingMeeting[] {
  const [policy, binding] = request.context.builtInPolicy?.(request.target.resource) ?? [];
  const matched = policy && matchRequest(policy.spec?.matchConstraints ?? {}, request);
  return matched ? [{ policy, binding, matched, params: undefined }] : [];
}

function decide(
  request: AdmissionRequest,
  meetings: readonly ValidatingMeeting[],
  violations: readonly Violation[][],
): void {
  const denials: { meeting: ValidatingMeeting; violation: Violation }[] = [];
  for (const [index, meeting] of meetings.entries()) {
    for (const violation of violations[index] ?? []) {
      if (takeActions(request, meeting, violation)) denials.push({ meeting, violation });
    }
  }
  const [first] = denials;
  if (first) throw denial(request, first.meeting, first.violation);
}

function violationsOf(
  request: AdmissionRequest,
  meeting: ValidatingMeeting,
): Violation[] | Promise<Violation[]> {
  if (meeting.fault !== undefined) return failureOf(meeting, meeting.fault);
  const scope = scopeOfPolicyMatch(request, meeting);
  if (!(scope instanceof Promise)) return violationsIn(request, meeting, scope);
  return scope.then(
    (converted) => violationsIn(request, meeting, converted),
    (error: unknown) => failureOf(meeting, expressionErrorMessage(error)),
  );
}

function failureOf({ policy }: ValidatingMeeting, message: string, index = 0): Violation[] {
  return policy.spec?.failurePolicy === 'Ignore' ? [] : [{ message, reason: 'Invalid', index }];
}

function violationsIn(
  request: AdmissionRequest,
  meeting: ValidatingMeeting,
  scope: ExpressionScope,
): Violation[] {
  const { policy } = meeting;
  const failure = (message: string, index = 0) => failureOf(meeting, message, index);
  try {
    if (!meetsPolicyConditions(meeting, scope)) return [];
    const validations = policy.spec?.validations ?? [];
    const found = validations.flatMap((validation, index): Violation[] => {
      try {
        if (evaluateInScope(scope, validation.expression) === true) return [];
        const { reason = 'Invalid' } = validation;
        return [{ message: messageOf(scope, validation), reason, index }];
      } catch (error) {
        if (error instanceof OutOfBudgetError) throw error;
        return failure(expressionErrorMessage(error), index);
      }
    });
    return [...found, ...annotate(request, meeting, scope).flatMap((text) => failure(text))];
  } catch (error) {
    return failure(expressionErrorMessage(error));
  }
}

function expressionErrorMessage(error: unknown): string {
  if (error instanceof ExpressionError) return error.message;
  throw error;
}

function messageOf(scope: ExpressionScope, validation: Validation): string {
  const { messageExpression = '', message = '', expression } = validation;
  const made = messageExpression === '' ? '' : evaluatedMessage(scope, messageExpression);
  if (made !== '') return made;
  const own = message.trim();
  return own === '' ? `failed expression: ${expression.trim()}` : own;
}

/** The empty string when the expression gives no usable text. */
function evaluatedMessage(scope: ExpressionScope, expression: string): string {
  try {
    const value = evaluateInScope(scope, expression);
    const text = typeof value === 'string' ? value.trim() : '';
    return text.includes('\n') || Buffer.byteLength(text) > MESSAGE_BYTES_MAX ? '' : text;
  } catch (error) {
    if (error instanceof ExpressionError) return '';
    throw error;
  }
}

/** Writes a policy's audit annotations and returns any errors. */
function annotate(
  request: AdmissionRequest,
  { policy }: ValidatingMeeting,
  scope: ExpressionScope,
): string[] {
  const faults: string[] = [];
  for (const { key, valueExpression } of policy.spec?.auditAnnotations ?? []) {
    try {
      const value = evaluateInScope(scope, valueExpression);
      const text = typeof value === 'string' ? value.trim() : '';
      if (text === '') continue;
      request.audit(`${policy.metadata.name ?? ''}/${key}`, text.slice(0, ANNOTATION_MAX));
    } catch (error) {
      faults.push(expressionErrorMessage(error));
    }
  }
  return faults;
}

/** Takes the binding's Warn and Audit actions, and returns true for Deny. */
function takeActions(
  request: AdmissionRequest,
  { policy, binding }: ValidatingMeeting,
  { message, index }: Violation,
): boolean {
  // A misconfigured policy has no binding to choose an action, so it denies.
  if (!binding) return true;
  const { validationActions } = binding.spec;
  const name = binding.metadata.name ?? '';
  const policyName = policy.metadata.name ?? '';
  if (validationActions.includes('Warn')) {
    const who = `ValidatingAdmissionPolicy '${policyName}' with binding '${name}'`;
    request.warnings.push(`Validation failed for ${who}: ${message}`);
  }
  if (validationActions.includes('Audit')) {
    const failure = { message, policy: policyName, binding: name, expressionIndex: index };
    const value = JSON.stringify([{ ...failure, validationActions }]);
    request.audit('validation.policy.admission.k8s.io/validation_failure', value);
  }
  return validationActions.includes('Deny');
}

function denial(
  { target, object }: AdmissionRequest,
  { policy, binding }: ValidatingMeeting,
  { message, reason }: Violation,
): StatusError {
  const where = binding ? ` with binding '${binding.metadata.name ?? ''}'` : '';
  const who = `ValidatingAdmissionPolicy '${policy.metadata.name ?? ''}'${where}`;
  const why = `${who} denied request: ${message}`;
  const { status } = forbidden(target.resource, object.metadata.name ?? '', why);
  return new StatusError({
    ...status,
    reason,
    details: { ...status.details, causes: [{ message: why }] },
    code: CODES[reason] ?? CODES['Invalid'],
  });
}
