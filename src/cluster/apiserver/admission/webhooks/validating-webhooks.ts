// Calls validating webhooks in parallel. The request passes if none rejects it.
import type { AdmissionRequest } from '../admission-request.ts';
import { whenExpressionsLoad } from '../expressions.ts';
import { isExemptFromAdmission } from '../match-request.ts';
import { thenMaybeAsync } from '../maybe-async.ts';
import { askWebhook } from './ask-webhook.ts';
import {
  configuredWebhooks,
  haveMatchConditions,
  matchHook,
  prepareWebhookInvocation,
  type ConfiguredHook,
} from './invocation.ts';

/** Throws the first rejection in webhook order. Returns a promise if a webhook is called. */
export function validateByWebhooks(request: AdmissionRequest): void | Promise<void> {
  if (isExemptFromAdmission(request)) return undefined;
  const hooks = configuredWebhooks(request.context.store, 'validating').filter((hook) =>
    matchHook(hook, request),
  );
  if (hooks.length === 0) return undefined;
  const loading = haveMatchConditions(hooks) ? whenExpressionsLoad() : undefined;
  return thenMaybeAsync(loading, () => validateBy(request, hooks));
}

async function validateBy(
  request: AdmissionRequest,
  hooks: readonly ConfiguredHook[],
): Promise<void> {
  const invocations = await Promise.all(
    hooks.map((hook) => prepareWebhookInvocation(hook, request)),
  );
  const asked = invocations
    .filter((invocation) => invocation !== undefined)
    .map((invocation) => askWebhook(request, invocation, { mutating: false, round: 0 }));
  for (const result of await Promise.allSettled(asked)) {
    if (result.status === 'rejected') throw result.reason;
  }
}
