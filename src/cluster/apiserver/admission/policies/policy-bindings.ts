// Finds the admission policies, bindings and parameters that match a request.
import type {
  MatchCondition,
  MatchResources,
  ParamKind,
  ParamRef,
  Variable,
} from '../../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { StatusError } from '../../../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../../../core/api/resource-definition.ts';
import { collectionPrefix } from '../../registry/object-keys.ts';
import { listObjects } from '../../registry/object-store.ts';
import type { AdmissionRequest } from '../admission-request.ts';
import {
  ExpressionError,
  expressionScopeOf,
  withPolicyVariables,
  type ExpressionScope,
} from '../expressions.ts';
import { evaluateMatchConditions } from '../match-conditions.ts';
import { convertMatchedRequest, matchRequest, type MatchedRequest } from '../match-request.ts';
import { thenMaybeAsync } from '../maybe-async.ts';
import {
  convertParams,
  paramsOf,
  PolicyConfigurationError,
  resourceOfKind,
} from './policy-params.ts';

/** The fields that validating and mutating policies share. */
export interface Policy extends KubernetesObject {
  spec?:
    | {
        failurePolicy?: string | undefined;
        matchConditions?: MatchCondition[] | undefined;
        matchConstraints?: MatchResources | undefined;
        paramKind?: ParamKind | undefined;
        variables?: Variable[] | undefined;
      }
    | undefined;
}

export interface PolicyBinding extends KubernetesObject {
  spec?:
    | {
        policyName?: string | undefined;
        matchResources?: MatchResources | undefined;
        paramRef?: ParamRef | undefined;
      }
    | undefined;
}

/** A policy, binding and parameter object that match a request. */
export interface PolicyMatch<P extends Policy, B extends PolicyBinding> {
  readonly policy: P;
  /** Undefined if the policy itself is misconfigured. */
  readonly binding: B | undefined;
  readonly matched: MatchedRequest;
  readonly params: KubernetesObject | undefined;
  /** The error message, if the policy or its binding is misconfigured. */
  readonly fault?: string;
}

export interface PolicyKinds<P extends Policy, B extends PolicyBinding> {
  readonly policies: ResourceDefinition<P>;
  readonly bindings: ResourceDefinition<B>;
}

/** All matches, ordered by policy and binding name. It returns quickly if there are no bindings. */
export function policyMatchesOf<P extends Policy, B extends PolicyBinding>(
  request: AdmissionRequest,
  { policies, bindings }: PolicyKinds<P, B>,
): PolicyMatch<P, B>[] {
  const { store } = request.context;
  if (store.count(collectionPrefix(bindings, '')) === 0) return [];
  const allBindings = listObjects<B>(store, bindings, '');
  return listObjects<P>(store, policies, '').flatMap((policy) => {
    const own = allBindings.filter(({ spec }) => spec?.policyName === policy.metadata.name);
    const matched = own.length > 0 && matchRequest(policy.spec?.matchConstraints ?? {}, request);
    return matched ? meetingsOfPolicy(request, { policy, bindings: own, matched }) : [];
  });
}

function meetingsOfPolicy<P extends Policy, B extends PolicyBinding>(
  request: AdmissionRequest,
  { policy, bindings, matched }: { policy: P; bindings: B[]; matched: MatchedRequest },
): PolicyMatch<P, B>[] {
  const { paramKind } = policy.spec ?? {};
  try {
    if (paramKind) resourceOfKind(request, paramKind);
  } catch (error) {
    const fault = `failed to configure policy: ${faultOf(error)}`;
    return [{ policy, binding: undefined, matched, params: undefined, fault }];
  }
  return bindings.flatMap((binding): PolicyMatch<P, B>[] => {
    const { matchResources, paramRef } = binding.spec ?? {};
    if (matchResources && !matchRequest(matchResources, request)) return [];
    const meeting = { policy, binding, matched };
    try {
      const all = paramsOf(request, paramKind, paramRef);
      return all.map((params) => ({ ...meeting, params }));
    } catch (error) {
      const fault = `failed to configure binding: ${faultOf(error)}`;
      return [{ ...meeting, params: undefined, fault }];
    }
  });
}

function faultOf(error: unknown): string {
  if (error instanceof PolicyConfigurationError) return error.message;
  throw error;
}

/**
 * The CEL variables for the policy's expressions. Returns a promise only if it calls a conversion
 * webhook. Throws ExpressionError if the conversion fails, so that the failure policy applies.
 */
export function scopeOfPolicyMatch(
  request: AdmissionRequest,
  { policy, matched, params }: PolicyMatch<Policy, PolicyBinding>,
): ExpressionScope | Promise<ExpressionScope> {
  const { paramKind, variables = [] } = policy.spec ?? {};
  const scope = thenMaybeAsync(convertMatchedRequest(request, matched), (converted) =>
    thenMaybeAsync(params && paramKind && convertParams(request, paramKind, params), (shown) =>
      withPolicyVariables(expressionScopeOf(request, converted), shown, variables),
    ),
  );
  if (!(scope instanceof Promise)) return scope;
  return scope.catch((error: unknown) => {
    if (!(error instanceof StatusError)) throw error;
    throw new ExpressionError(`failed to convert object version: ${error.message}`);
  });
}

/** False when the conditions of the policy are not met. Throws ExpressionError. */
export function meetsPolicyConditions(
  { policy }: PolicyMatch<Policy, PolicyBinding>,
  scope: ExpressionScope,
) {
  return evaluateMatchConditions(scope, policy.spec ?? {});
}
