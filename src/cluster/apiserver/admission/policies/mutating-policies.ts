// Evaluates MutatingAdmissionPolicies, whose CEL expressions return a JSON patch or an apply
// configuration.
import type {
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
  Mutation,
} from '../../../../core/api/generated/types.ts';
import { mergeTyped } from '../../../../core/api/meta/apply/merge.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import type { Json, KubernetesObject } from '../../../../core/api/meta/object.ts';
import { applyIfTestsPass } from '../../../../core/api/meta/patch/json-patch.ts';
import { forbidden, StatusError } from '../../../../core/api/meta/status-error.ts';
import { mutatingPolicies, mutatingPolicyBindings } from '../../../../core/api/other-resources.ts';
import { typeManagementOf } from '../../handlers/field-tracking.ts';
import type { AdmissionRequest } from '../admission-request.ts';
import {
  evaluateInScope,
  ExpressionError,
  jsonOfCel,
  whenExpressionsLoad,
  type ExpressionScope,
} from '../expressions.ts';
import { isExemptFromAdmission } from '../match-request.ts';
import { thenMaybeAsync } from '../maybe-async.ts';
import { replaceRequestObject } from '../replace-object.ts';
import {
  meetsPolicyConditions,
  policyMatchesOf,
  scopeOfPolicyMatch,
  type PolicyMatch,
} from './policy-bindings.ts';

type MutatingMeeting = PolicyMatch<MutatingAdmissionPolicy, MutatingAdmissionPolicyBinding>;

const kinds = { policies: mutatingPolicies, bindings: mutatingPolicyBindings };
const UNPROCESSABLE = 422;

/**
 * Applies the policies to `request.object`, and returns whether it changed. With `again`, only
 * those that ask for reinvocation run. Returns a promise only if there are policies.
 */
export function mutateByPolicies(
  request: AdmissionRequest,
  { again }: { again: boolean },
): boolean | Promise<boolean> {
  const isObject = request.operation === 'create' || request.operation === 'update';
  if (isExemptFromAdmission(request) || !isObject || request.kind) return false;
  const meetings = policyMatchesOf(request, kinds).filter(
    ({ policy }) => !again || policy.spec?.reinvocationPolicy === 'IfNeeded',
  );
  if (meetings.length === 0) return false;
  return thenMaybeAsync(whenExpressionsLoad(), () => mutateAll(request, meetings));
}

async function mutateAll(
  request: AdmissionRequest,
  meetings: readonly MutatingMeeting[],
): Promise<boolean> {
  const before = structuredClone(request.object);
  for (const meeting of meetings) {
    try {
      await mutateBy(request, meeting);
    } catch (error) {
      if (!(error instanceof ExpressionError)) throw error;
      if (meeting.policy.spec?.failurePolicy !== 'Ignore') {
        throw denial(request, meeting, error.message);
      }
    }
  }
  return !jsonEqual(before, request.object);
}

async function mutateBy(request: AdmissionRequest, meeting: MutatingMeeting): Promise<void> {
  const { policy, matched, fault } = meeting;
  if (fault !== undefined) throw new ExpressionError(fault);
  if (!meetsPolicyConditions(meeting, await scopeOfPolicyMatch(request, meeting))) return;
  for (const mutation of policy.spec?.mutations ?? []) {
    // Rebuild the scope for each mutation, so that it sees the result of the previous mutation.
    const scope = await scopeOfPolicyMatch(request, meeting);
    const current = await matched.form.to(request.object);
    const wanted = mutated(scope, mutation, { current, resource: matched.form.resource });
    if (wanted !== undefined) await replaceRequestObject(request, wanted, matched.form);
  }
}

interface Subject {
  readonly current: KubernetesObject;
  readonly resource: MutatingMeeting['matched']['form']['resource'];
}

function mutated(
  scope: ExpressionScope,
  { patchType, jsonPatch, applyConfiguration }: Mutation,
  { current, resource }: Subject,
): Json | undefined {
  const document = current as unknown as Json;
  if (patchType === 'JSONPatch') {
    const patch = jsonOfCel(evaluateInScope(scope, jsonPatch?.expression ?? ''));
    return patched(document, patch);
  }
  const expression = applyConfiguration?.expression ?? '';
  const configuration = jsonOfCel(evaluateInScope(scope, expression));
  return mergeTyped(typeManagementOf(resource).schema, document, configuration);
}

/** Applies a JSON patch. Returns undefined, which skips the mutation, if a `test` fails. */
function patched(document: Json, patch: Json): Json | undefined {
  try {
    return applyIfTestsPass(document, patch);
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    throw new ExpressionError(`JSON Patch: ${error.message}`);
  }
}

function denial(
  { target, object }: AdmissionRequest,
  { policy, binding }: MutatingMeeting,
  message: string,
): StatusError {
  const name = policy.metadata.name ?? '';
  const who = binding
    ? `policy '${name}' with binding '${binding.metadata.name ?? ''}'`
    : `policy ${JSON.stringify(name)}`;
  const why = `${who} denied request: ${message}`;
  const { status } = forbidden(target.resource, object.metadata.name ?? '', why);
  return new StatusError({ ...status, reason: 'Invalid', code: UNPROCESSABLE });
}
