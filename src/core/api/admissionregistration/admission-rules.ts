// The API server's rules for webhook configurations and admission policies.
import { validateConditions } from '../core/condition-validation.ts';
import type { Causes } from '../core/field-rules.ts';
import { subdomainName, validateObjectMeta } from '../core/object-meta-validation.ts';
import type {
  MatchResources,
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
  MutatingAdmissionPolicyBindingSpec,
  MutatingWebhook,
  MutatingWebhookConfiguration,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
  ValidatingAdmissionPolicyBindingSpec,
  ValidatingWebhook,
  ValidatingWebhookConfiguration,
} from '../generated/types.ts';
import type { KindRules } from '../kind-rules.ts';
import { fieldPath } from '../meta/field-errors.ts';
import { semanticEqual } from '../meta/json-equal.ts';
import type { KubernetesObject } from '../meta/object.ts';
import { simpleKind, type SimpleKind } from '../simple-kind.ts';
import { validateMatchResources, validateMutatedOperations } from './match-validation.ts';
import {
  validateActions,
  validateMutatingPolicy,
  validateParamRef,
  validatePolicyName,
  validateValidatingPolicy,
} from './policy-validation.ts';
import { validateWebhooks } from './webhook-validation.ts';

const SPEC = fieldPath('spec');
const CONDITIONS = fieldPath('status', 'conditions');
const TIMEOUT_SECONDS = 10;

interface WithWebhooks {
  readonly webhooks?: ReadonlyArray<ValidatingWebhook | MutatingWebhook> | undefined;
}

export const mutatingWebhookRules = ofCluster<MutatingWebhookConfiguration>({
  applyDefaults({ webhooks }) {
    for (const webhook of webhooks ?? []) {
      fillWebhook(webhook);
      webhook.reinvocationPolicy ??= 'Never';
    }
  },
  specChanged: webhooksDiffer,
  check: ({ webhooks }) => validateWebhooks(webhooks ?? []),
});

export const validatingWebhookRules = ofCluster<ValidatingWebhookConfiguration>({
  applyDefaults({ webhooks }) {
    for (const webhook of webhooks ?? []) fillWebhook(webhook);
  },
  specChanged: webhooksDiffer,
  check: ({ webhooks }) => validateWebhooks(webhooks ?? []),
});

function webhooksDiffer(object: WithWebhooks, old: WithWebhooks): boolean {
  return !semanticEqual(object.webhooks, old.webhooks);
}

function fillWebhook(webhook: ValidatingWebhook | MutatingWebhook): void {
  webhook.failurePolicy ??= 'Fail';
  webhook.matchPolicy ??= 'Equivalent';
  webhook.namespaceSelector ??= {};
  webhook.objectSelector ??= {};
  webhook.timeoutSeconds ??= TIMEOUT_SECONDS;
  for (const rule of webhook.rules ?? []) rule.scope ??= '*';
  const { service } = webhook.clientConfig ?? {};
  if (service) service.port ??= 443;
}

function fillMatch(match: MatchResources | undefined): void {
  if (!match) return;
  match.matchPolicy ??= 'Equivalent';
  match.namespaceSelector ??= {};
  match.objectSelector ??= {};
  for (const rule of [...(match.resourceRules ?? []), ...(match.excludeResourceRules ?? [])]) {
    rule.scope ??= '*';
  }
}

export const validatingPolicyRules = ofCluster<ValidatingAdmissionPolicy>({
  statusKeepsMetadata: true,
  hasStatus: true,
  applyDefaults({ spec }) {
    if (!spec) return;
    spec.failurePolicy ??= 'Fail';
    fillMatch(spec.matchConstraints);
  },
  check: ({ metadata, spec }) => validateValidatingPolicy(spec ?? {}, metadata.name ?? ''),
  validateStatusUpdate: ({ status }) => validateConditions(status?.conditions ?? [], CONDITIONS),
});

export const validatingPolicyBindingRules = ofCluster<ValidatingAdmissionPolicyBinding>({
  applyDefaults: ({ spec }) => fillMatch(spec?.matchResources),
  check({ spec }) {
    return [...validateBinding(spec), ...validateActions(spec?.validationActions ?? [])];
  },
});

export const mutatingPolicyRules = ofCluster<MutatingAdmissionPolicy>({
  check: ({ spec }) => validateMutatingPolicy(spec ?? {}),
  applyDefaults({ spec }) {
    if (!spec) return;
    spec.failurePolicy ??= 'Fail';
    fillMatch(spec.matchConstraints);
  },
});

export const mutatingPolicyBindingRules = ofCluster<MutatingAdmissionPolicyBinding>({
  applyDefaults: ({ spec }) => fillMatch(spec?.matchResources),
  check({ spec }) {
    return [
      ...validateBinding(spec),
      ...validateMutatedOperations(spec?.matchResources, SPEC.child('matchResources')),
    ];
  },
});

/** Validates the fields that validating and mutating bindings share. */
function validateBinding(
  spec: ValidatingAdmissionPolicyBindingSpec | MutatingAdmissionPolicyBindingSpec | undefined,
): Causes {
  return [
    ...validatePolicyName(spec?.policyName),
    ...validateParamRef(spec?.paramRef),
    ...validateMatchResources(spec?.matchResources, SPEC.child('matchResources')),
  ];
}

/** Defines a cluster-scoped kind whose updates are validated in full, like creates. */
function ofCluster<T extends KubernetesObject>(kind: SimpleKind<T>): KindRules<T> {
  return simpleKind<T>({
    generation: true,
    ...kind,
    unconditionalUpdate: false,
    standardFinalizers: false,
    validateUpdate(object) {
      return [
        ...validateObjectMeta(object.metadata, { namespaced: false, nameRule: subdomainName }),
        ...(kind.check?.(object) ?? []),
      ];
    },
  });
}
