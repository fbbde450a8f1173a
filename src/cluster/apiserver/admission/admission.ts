// Built-in admission (API-931): steps that mutate or reject a write. Each step has its own file,
// and they run in the order of the lists below. They only read the store, so a write completes in
// one turn of the event loop. Configured webhooks run after them.
import { StatusError } from '../../../core/api/meta/status-error.ts';
import { SERVER_STARTUP_USER } from '../api-request.ts';
import type { AdmissionRequest, AdmissionStep } from './admission-request.ts';
import { isEnabled, type Plugin } from './admission-settings.ts';
import { alwaysPullImages } from './always-pull-images.ts';
import { certificateApproval, certificateSigning, certificateSubject } from './certificates.ts';
import { claimResize } from './claim-resize.ts';
import { defaultIngressClass } from './default-ingress-class.ts';
import { defaultStorageClass } from './default-storage-class.ts';
import { defaultTolerations } from './default-tolerations.ts';
import { checkDevicePermissions } from './device-permissions.ts';
import { checkDeviceSelectors } from './device-selectors.ts';
import { enforceLimitRanges, applyLimitRangeDefaults } from './limit-ranger.ts';
import { thenMaybeAsync } from './maybe-async.ts';
import { enforceMountableSecrets } from './mountable-secrets.ts';
import { protectSystemNamespaces, namespaceLifecycle } from './namespace-lifecycle.ts';
import { nodeRestriction } from './node-restriction.ts';
import { nodeTaint } from './node-taint.ts';
import { ownerPermissions } from './owner-permissions.ts';
import { podSecurity } from './pod-security.ts';
import { checkExpressions } from './policies/check-expressions.ts';
import { mutateByPolicies } from './policies/mutating-policies.ts';
import { validateByPolicies } from './policies/validating-policies.ts';
import { refuseSecondDefaultPriorityClass, setPodPriority } from './priority.ts';
import { rbacEscalation } from './rbac-escalation.ts';
import { resourceQuota } from './resource-quota.ts';
import { overheadOfClass, runtimeClass } from './runtime-class.ts';
import { awaitDefaultAccount, serviceAccount } from './service-account.ts';
import { storageProtection } from './storage-protection.ts';
import { mutateByWebhooks } from './webhooks/mutating-webhooks.ts';
import { validateByWebhooks } from './webhooks/validating-webhooks.ts';

const isOn = (name: Plugin, { context }: AdmissionRequest) => isEnabled(name, context.admission);

/**
 * Whether a plugin that runs user-defined webhooks or policies applies to the request. The server's
 * own writes at startup bypass these plugins.
 */
const isConsulted = (name: Plugin, request: AdmissionRequest) =>
  request.target.request.user !== SERVER_STARTUP_USER && isOn(name, request);

/** A step that runs only if its plugin is enabled. */
const plugin =
  (name: Plugin, step: AdmissionStep): AdmissionStep =>
  (request) => {
    if (isOn(name, request)) step(request);
  };

const mutatingSteps: readonly AdmissionStep[] = [
  plugin('NamespaceLifecycle', namespaceLifecycle),
  plugin('LimitRanger', applyLimitRangeDefaults),
  plugin('AlwaysPullImages', alwaysPullImages),
  plugin('ServiceAccount', serviceAccount),
  plugin('ServiceAccount', enforceMountableSecrets),
  plugin('TaintNodesByCondition', nodeTaint),
  plugin('Priority', setPodPriority),
  plugin('DefaultTolerationSeconds', defaultTolerations),
  plugin('DefaultStorageClass', defaultStorageClass),
  plugin('StorageObjectInUseProtection', storageProtection),
  plugin('RuntimeClass', runtimeClass),
  plugin('DefaultIngressClass', defaultIngressClass),
];

const validatingSteps: readonly AdmissionStep[] = [
  plugin('NamespaceLifecycle', protectSystemNamespaces),
  plugin('LimitRanger', enforceLimitRanges),
  plugin('ServiceAccount', enforceMountableSecrets),
  plugin('PodSecurity', podSecurity),
  plugin('Priority', refuseSecondDefaultPriorityClass),
  plugin('RuntimeClass', overheadOfClass),
  plugin('OwnerReferencesPermissionEnforcement', ownerPermissions),
  plugin('PersistentVolumeClaimResize', claimResize),
  plugin('CertificateSubjectRestriction', certificateSubject),
  plugin('CertificateApproval', certificateApproval),
  plugin('CertificateSigning', certificateSigning),
  checkDevicePermissions,
];

/**
 * Runs before defaults are final and before validation. Returns a promise only if it has to wait,
 * for example for a webhook.
 */
export function runMutatingAdmission(request: AdmissionRequest): void | Promise<void> {
  const own = () => {
    if (request.operation === 'delete' || request.kind) return;
    for (const step of mutatingSteps) step(request);
  };
  const byPolicies = (round: { again: boolean }) =>
    isConsulted('MutatingAdmissionPolicy', request) && mutateByPolicies(request, round);
  const again = () => {
    own();
    return thenMaybeAsync(byPolicies({ again: true }), () => undefined);
  };
  const all = () => {
    own();
    return thenMaybeAsync(byPolicies({ again: false }), (changed) => {
      if (changed) own();
      if (!isConsulted('MutatingAdmissionWebhook', request)) return undefined;
      return mutateByWebhooks(request, again);
    });
  };
  return withWarnings(request, () => {
    if (isOn('NodeRestriction', request)) nodeRestriction(request);
    const waiting = isOn('ServiceAccount', request) ? awaitDefaultAccount(request) : undefined;
    // Check for privilege escalation after all mutations, so that the check sees the permissions
    // that will be stored.
    return thenMaybeAsync(thenMaybeAsync(waiting, all), () => rbacEscalation(request));
  });
}

/**
 * Runs after validation, and like `mutate` may return a promise. Quotas come last, so that only
 * writes that will be stored are charged.
 */
export function runValidatingAdmission(request: AdmissionRequest): void | Promise<void> {
  return withWarnings(request, () => {
    if (!request.kind) for (const step of validatingSteps) step(request);
    const checked = thenMaybeAsync(checkExpressions(request), () => checkDeviceSelectors(request));
    const byPolicies = thenMaybeAsync(checked, () =>
      isConsulted('ValidatingAdmissionPolicy', request) ? validateByPolicies(request) : undefined,
    );
    const byWebhooks = thenMaybeAsync(byPolicies, () =>
      isConsulted('ValidatingAdmissionWebhook', request) ? validateByWebhooks(request) : undefined,
    );
    return thenMaybeAsync(byWebhooks, () => {
      if (!request.kind && isOn('ResourceQuota', request)) resourceQuota(request);
    });
  });
}

/** Attaches the collected warnings to a rejection (API-114). */
function withWarnings(
  { warnings }: AdmissionRequest,
  work: () => void | Promise<void>,
): void | Promise<void> {
  const refused = (error: unknown): never => {
    if (error instanceof StatusError) error.warnings = [...error.warnings, ...warnings];
    throw error;
  };
  try {
    const pending = work();
    return pending instanceof Promise ? pending.catch(refused) : undefined;
  } catch (error) {
    return refused(error);
  }
}
