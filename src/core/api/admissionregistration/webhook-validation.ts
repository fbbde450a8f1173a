// Validates admission webhooks.
import { isBlank, type Causes } from '../core/field-rules.ts';
import type {
  AdmissionregistrationV1ServiceReference,
  AdmissionregistrationV1WebhookClientConfig,
  MutatingWebhook,
  ValidatingWebhook,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  duplicate,
  fieldPath,
  invalidForEach,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { validateLabelSelector } from '../meta/labels.ts';
import {
  validateDns1035Label,
  validateDns1123Subdomain,
  validatePortNumber,
} from '../meta/names.ts';
import {
  validateMatchConditions,
  validateFailureAndMatchPolicy,
  validateRule,
} from './match-validation.ts';

const SIDE_EFFECTS = ['None', 'NoneOnDryRun'];
const REVIEW_VERSIONS = ['v1', 'v1beta1'];
const REINVOCATION_POLICIES = ['IfNeeded', 'Never'];
const TIMEOUT_MAX_SECONDS = 30;
const FORM = '; desired format: https://host[/path]';

type Webhook = ValidatingWebhook | MutatingWebhook;

/** Checks the webhooks of a configuration. */
export function validateWebhooks(webhooks: readonly Webhook[]): Causes {
  const names = new Set<string>();
  const causes: StatusCause[] = [];
  for (const [index, webhook] of webhooks.entries()) {
    const path = fieldPath('webhooks').index(index);
    addAll(causes, validateWebhook(webhook, path));
    if (!isBlank(webhook.name) && names.has(webhook.name)) {
      causes.push(duplicate(path.child('name'), webhook.name));
    }
    names.add(webhook.name);
  }
  return causes;
}

function validateWebhook(webhook: Webhook, path: FieldPath): Causes {
  const { sideEffects, timeoutSeconds, failurePolicy, matchPolicy } = webhook;
  const causes: StatusCause[] = [];
  addAll(causes, validateName(webhook.name, path.child('name')));
  for (const [index, rule] of (webhook.rules ?? []).entries()) {
    addAll(causes, validateRule(rule, path.child('rules').index(index)));
  }
  const policies = {
    ...(failurePolicy === undefined ? {} : { failurePolicy }),
    ...(matchPolicy === undefined ? {} : { matchPolicy }),
  };
  addAll(causes, validateFailureAndMatchPolicy(policies, path));
  if (sideEffects === undefined) {
    causes.push(
      required(path.child('sideEffects'), `must specify one of ${SIDE_EFFECTS.join(', ')}`),
    );
  } else if (!SIDE_EFFECTS.includes(sideEffects)) {
    causes.push(notSupported(path.child('sideEffects'), sideEffects, SIDE_EFFECTS));
  }
  if (
    timeoutSeconds !== undefined &&
    (timeoutSeconds < 1 || timeoutSeconds > TIMEOUT_MAX_SECONDS)
  ) {
    const message = 'the timeout value must be between 1 and 30 seconds';
    causes.push(invalidValue(path.child('timeoutSeconds'), timeoutSeconds, message));
  }
  addAll(causes, validateLabelSelector(webhook.namespaceSelector, path.child('namespaceSelector')));
  addAll(causes, validateLabelSelector(webhook.objectSelector, path.child('objectSelector')));
  addAll(causes, validateReinvocation(webhook, path));
  addAll(causes, validateClient(webhook.clientConfig, path.child('clientConfig')));
  addAll(causes, validateMatchConditions(webhook.matchConditions, path.child('matchConditions')));
  addAll(
    causes,
    validateVersions(webhook.admissionReviewVersions ?? [], path.child('admissionReviewVersions')),
  );
  return causes;
}

function validateName(name: string, path: FieldPath): Causes {
  const messages = validateDns1123Subdomain(name ?? '');
  const causes: StatusCause[] = [];
  if (isBlank(name)) causes.push(required(path));
  else if (messages.length > 0) causes.push(invalidValue(path, name, messages.join(',')));
  else if (name.split('.').length < 3) {
    const message = 'should be a domain with at least three segments separated by dots';
    causes.push(invalidValue(path, name, message));
  }
  return causes;
}

function validateReinvocation(webhook: Webhook, path: FieldPath): Causes {
  const policy = 'reinvocationPolicy' in webhook ? webhook.reinvocationPolicy : undefined;
  if (policy === undefined || REINVOCATION_POLICIES.includes(policy)) return [];
  return [notSupported(path.child('reinvocationPolicy'), policy, REINVOCATION_POLICIES)];
}

function validateVersions(versions: readonly string[], path: FieldPath): Causes {
  const known = REVIEW_VERSIONS.join(', ');
  const causes: StatusCause[] = [];
  if (versions.length === 0) {
    causes.push(required(path, `must specify one of ${known}`));
    return causes;
  }
  for (const [index, version] of versions.entries()) {
    const at = path.index(index);
    if (versions.indexOf(version) < index)
      causes.push(invalidValue(at, version, 'duplicate version'));
    else addAll(causes, invalidForEach(at, version, validateDns1035Label(version)));
  }
  if (!versions.some((version) => REVIEW_VERSIONS.includes(version))) {
    causes.push(invalidValue(path, versions, `must include at least one of ${known}`));
  }
  return causes;
}

function validateClient(
  config: AdmissionregistrationV1WebhookClientConfig | undefined,
  path: FieldPath,
): Causes {
  const { url, service } = config ?? {};
  if ((url === undefined) === (service === undefined))
    return [required(path, 'exactly one of url or service is required')];
  if (url !== undefined) return validateUrl(url, path.child('url'));
  if (service) return validateService(service, path.child('service'));
  return [];
}

function validateService(
  service: Partial<AdmissionregistrationV1ServiceReference>,
  path: FieldPath,
): Causes {
  const { name, namespace, path: below = '', port = 443 } = service;
  // Upstream swaps the paths of name and namespace in these errors.
  const causes: StatusCause[] = [];
  if (isBlank(namespace)) causes.push(required(path.child('name')));
  if (isBlank(name)) causes.push(required(path.child('namespace')));
  const faults = validatePortNumber(port);
  if (faults.length > 0) {
    causes.push(invalidValue(path.child('port'), port, `port is not valid: ${faults.join(', ')}`));
  }
  for (const fault of webhookPathFaults(below))
    causes.push(invalidValue(path.child('path'), below, fault));
  return causes;
}

/** What is wrong with the path of a webhook's service, in upstream's words. */
export function webhookPathFaults(path: string): string[] {
  if (path === '' || path === '/') return [];
  if (path === '//') return ['segment[0] may not be empty'];
  const faults = path.startsWith('/') ? [] : ["must start with a '/'"];
  const steps = path.slice(1).replace(/\/$/, '').split('/');
  const inSteps = steps.flatMap((step, index) =>
    step === ''
      ? [`segment[${index}] may not be empty`]
      : validateDns1123Subdomain(step).map((message) => `segment[${index}]: ${message}`),
  );
  return [...faults, ...inSteps];
}

/** The parts of a URL as Go tells them apart. */
const URL_PARTS =
  /^(?:([A-Za-z][A-Za-z0-9+.-]*):)?(?:\/\/([^/?#]*))?[^?#]*(?:\?([^#]*))?(?:#(.*))?$/s;

function validateUrl(text: string, path: FieldPath): Causes {
  const [, scheme = '', authority = '', query = '', fragment = ''] = URL_PARTS.exec(text) ?? [];
  const at = authority.lastIndexOf('@');
  const host = authority.slice(at + 1);
  const lowered = scheme.toLowerCase();
  const causes: StatusCause[] = [];
  if (lowered !== 'https') {
    causes.push(invalidValue(path, lowered, `'https' is the only allowed URL scheme${FORM}`));
  }
  if (host === '') causes.push(invalidValue(path, host, `host must be specified${FORM}`));
  if (at >= 0) {
    const user = authority.slice(0, at);
    causes.push(invalidValue(path, user, 'user information is not permitted in the URL'));
  }
  if (fragment !== '') {
    causes.push(invalidValue(path, fragment, 'fragments are not permitted in the URL'));
  }
  if (query !== '') {
    causes.push(invalidValue(path, query, 'query parameters are not permitted in the URL'));
  }
  return causes;
}
