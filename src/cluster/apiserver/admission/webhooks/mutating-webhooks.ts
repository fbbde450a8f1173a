// Calls mutating webhooks in order. If they change the object, the built-in steps run again, and so
// do the webhooks that ask for reinvocation.
import { parseExact } from '../../../../core/api/meta/exact-json.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import type { Json } from '../../../../core/api/meta/object.ts';
import { applyJsonPatch } from '../../../../core/api/meta/patch/json-patch.ts';
import { internalError, StatusError } from '../../../../core/api/meta/status-error.ts';
import type { AdmissionRequest } from '../admission-request.ts';
import { whenExpressionsLoad } from '../expressions.ts';
import { isExemptFromAdmission } from '../match-request.ts';
import { thenMaybeAsync } from '../maybe-async.ts';
import { replaceRequestObject } from '../replace-object.ts';
import { askWebhook } from './ask-webhook.ts';
import {
  configuredWebhooks,
  haveMatchConditions,
  matchHook,
  prepareWebhookInvocation,
  type ConfiguredHook,
  type WebhookInvocation,
} from './invocation.ts';

/** Tracks, by index, the webhooks to reinvoke. */
interface Reinvocation {
  /** The webhooks that allow reinvocation and were called in this round. */
  readonly asked: Set<number>;
  /** The webhooks in `asked` that must run again, because the object changed after their call. */
  readonly due: Set<number>;
}

/**
 * Applies the patches of mutating webhooks to `request.object`. If the object changes, `again`
 * reruns the built-in mutating steps. Returns a promise if a webhook is called, and throws the
 * webhook's rejection.
 */
export function mutateByWebhooks(
  request: AdmissionRequest,
  again: () => void | Promise<void>,
): void | Promise<void> {
  if (isExemptFromAdmission(request)) return undefined;
  const hooks = configuredWebhooks(request.context.store, 'mutating');
  if (!hooks.some((hook) => matchHook(hook, request))) return undefined;
  const loading = haveMatchConditions(hooks) ? whenExpressionsLoad() : undefined;
  return thenMaybeAsync(loading, () => runRounds(request, hooks, again));
}

async function runRounds(
  request: AdmissionRequest,
  hooks: readonly ConfiguredHook[],
  again: () => void | Promise<void>,
): Promise<void> {
  const reinvocation: Reinvocation = { asked: new Set(), due: new Set() };
  const changed = await runRound(request, hooks, { reinvocation, round: 0 });
  if (!changed) return;
  const before = structuredClone(request.object);
  await again();
  if (!jsonEqual(before, request.object)) changedFor(reinvocation);
  const due = hooks.filter(({ index }) => reinvocation.due.has(index));
  await runRound(request, due, { reinvocation, round: 1 });
}

function changedFor({ asked, due }: Reinvocation): void {
  for (const index of asked) due.add(index);
  asked.clear();
}

/** Calls the webhooks in order, and returns true if any of them changed the object. */
async function runRound(
  request: AdmissionRequest,
  hooks: readonly ConfiguredHook[],
  { reinvocation, round }: { reinvocation: Reinvocation; round: number },
): Promise<boolean> {
  let anyChange = false;
  for (const configured of hooks) {
    const invocation = await prepareWebhookInvocation(configured, request);
    if (!invocation) continue;
    const changed = await mutateBy(request, invocation, round);
    const { configuration, hook, index } = configured;
    const key = `mutation.webhook.admission.k8s.io/round_${round}_index_${index}`;
    request.audit(key, JSON.stringify({ configuration, webhook: hook.name, mutated: changed }));
    if (changed) {
      anyChange = true;
      changedFor(reinvocation);
    }
    if (hook.reinvocationPolicy === 'IfNeeded') reinvocation.asked.add(index);
  }
  return anyChange;
}

async function mutateBy(
  request: AdmissionRequest,
  invocation: WebhookInvocation,
  round: number,
): Promise<boolean> {
  const answer = await askWebhook(request, invocation, { mutating: true, round });
  const patch = answer?.patch;
  if (patch === undefined) return false;
  const { name } = invocation.hook;
  const operations = parsePatch(patch, name);
  if (operations.length === 0) return false;
  if (request.operation === 'delete' || request.operation === 'connect') {
    const what = `admission webhook ${JSON.stringify(name)} attempted to modify the object`;
    throw internalError(`${what}, which is not supported for this operation`);
  }
  const before = invocation.object as unknown as Json;
  return replaceRequestObject(request, applyPatch(before, operations), invocation.form);
}

function parsePatch(text: string, name: string): Json[] {
  let operations: unknown;
  try {
    operations = parseExact(text);
  } catch {
    operations = undefined;
  }
  if (Array.isArray(operations)) return operations as Json[];
  const why = 'received undecodable patch in webhook response: it is not a list of operations';
  throw internalError(`failed calling webhook ${JSON.stringify(name)}: ${why}`);
}

function applyPatch(document: Json, operations: Json[]): Json {
  try {
    return applyJsonPatch(document, operations);
  } catch (error) {
    if (error instanceof StatusError) throw internalError(error.message);
    throw error;
  }
}
