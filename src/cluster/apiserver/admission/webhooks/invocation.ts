// Selects the webhooks for a request and the API version that each receives: the request's, or an
// equivalent one that its rules name.
import type {
  MutatingWebhook,
  MutatingWebhookConfiguration,
  ValidatingWebhookConfiguration,
} from '../../../../core/api/generated/types.ts';
import { mutatingWebhooks, validatingWebhooks } from '../../../../core/api/other-resources.ts';
import type { Store } from '../../../storage/store.ts';
import { listObjects } from '../../registry/object-store.ts';
import type { AdmissionRequest } from '../admission-request.ts';
import { requestMeetsMatchConditions } from '../match-conditions.ts';
import {
  convertMatchedRequest,
  matchRequest,
  type ConvertedRequest,
  type MatchedRequest,
} from '../match-request.ts';

/** A webhook of either kind; validating ones have no reinvocation policy. */
export interface ConfiguredHook {
  readonly hook: MutatingWebhook;
  /** Name of the object that configures it. */
  readonly configuration: string;
  /** The webhook's index among all webhooks of its kind. */
  readonly index: number;
}

/** A call to be made. */
export interface WebhookInvocation extends ConfiguredHook, ConvertedRequest {}

/** All webhooks of a kind, in the order in which they are called. */
export function configuredWebhooks(
  store: Store,
  kind: 'mutating' | 'validating',
): ConfiguredHook[] {
  const configurations: (MutatingWebhookConfiguration | ValidatingWebhookConfiguration)[] =
    kind === 'mutating'
      ? listObjects<MutatingWebhookConfiguration>(store, mutatingWebhooks, '')
      : listObjects<ValidatingWebhookConfiguration>(store, validatingWebhooks, '');
  return configurations
    .flatMap(({ metadata, webhooks = [] }) =>
      webhooks.map((hook) => ({ hook, configuration: metadata.name ?? '' })),
    )
    .map((configured, index) => ({ ...configured, index }));
}

/** Whether the rules and selectors of a webhook match. Throws 404 for a missing namespace. */
export function matchHook(
  { hook }: ConfiguredHook,
  request: AdmissionRequest,
): MatchedRequest | undefined {
  const match = { ...hook, resourceRules: hook.rules };
  return hook.rules?.length ? matchRequest(match, request) : undefined;
}

/**
 * Prepares the call to a webhook, or returns undefined if the webhook does not match the request.
 * Throws 404 for a missing namespace, 403 if the match conditions cannot be evaluated, and 500 if
 * the object cannot be converted.
 */
export async function prepareWebhookInvocation(
  configured: ConfiguredHook,
  request: AdmissionRequest,
): Promise<WebhookInvocation | undefined> {
  const matched = matchHook(configured, request);
  if (!matched) return undefined;
  const converted = await convertMatchedRequest(request, matched);
  if (!requestMeetsMatchConditions(request, converted, configured.hook)) return undefined;
  return { ...configured, ...converted };
}

/** True when webhooks of the kind have conditions, which need CEL to be loaded. */
export function haveMatchConditions(hooks: readonly ConfiguredHook[]): boolean {
  return hooks.some(({ hook }) => (hook.matchConditions ?? []).length > 0);
}
