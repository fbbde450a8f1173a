// Calls one admission webhook, parses its response, and applies its failure policy.
import type { Status } from '../../../../core/api/generated/types.ts';
import { badRequest, internalError, StatusError } from '../../../../core/api/meta/status-error.ts';
import { errorMessage } from '../../../../core/base/errors.ts';
import type { AdmissionRequest } from '../admission-request.ts';
import type { WebhookInvocation } from './invocation.ts';
import {
  buildAdmissionReview,
  parseWebhookResponse,
  reviewVersionOf,
  type WebhookResponse,
} from './review.ts';

const DEFAULT_TIMEOUT_SECONDS = 10;
const WITHOUT_SIDE_EFFECTS: readonly string[] = ['None', 'NoneOnDryRun'];
const BAD_REQUEST = 400;

export interface WebhookCallContext {
  readonly mutating: boolean;
  /** 0 for the first call and 1 for a reinvocation. The number appears in audit annotations. */
  readonly round: number;
}

/**
 * Returns the response of a webhook that allows the request, or undefined for an ignored failure.
 * Throws its rejection, 400 for an unsupported dry run, and 500 for other failures.
 */
export async function askWebhook(
  request: AdmissionRequest,
  invocation: WebhookInvocation,
  asking: WebhookCallContext,
): Promise<WebhookResponse | undefined> {
  const { hook } = invocation;
  const { name } = hook;
  if (request.dryRun && !WITHOUT_SIDE_EFFECTS.includes(hook.sideEffects)) {
    throw badRequest(`admission webhook ${JSON.stringify(name)} does not support dry run`);
  }
  const answer = await answerOrFailure(request, invocation, asking);
  if (answer instanceof Error) {
    if (hook.failurePolicy === 'Ignore') {
      ignoreFailure(request, invocation, { asking, failure: answer });
      return undefined;
    }
    throw internalError(`failed calling webhook ${JSON.stringify(name)}: ${answer.message}`);
  }
  for (const [key, value] of Object.entries(answer.auditAnnotations)) {
    request.audit(`${name}/${key}`, value);
  }
  request.warnings.push(...answer.warnings);
  if (!answer.allowed) throw refusal(name, answer.result);
  return answer;
}

async function answerOrFailure(
  request: AdmissionRequest,
  invocation: WebhookInvocation,
  { mutating }: WebhookCallContext,
): Promise<WebhookResponse | Error> {
  const { clientConfig, admissionReviewVersions, timeoutSeconds } = invocation.hook;
  const apiVersion = reviewVersionOf(admissionReviewVersions ?? []);
  if (apiVersion === undefined) {
    const why = 'webhook does not accept known AdmissionReview versions (v1, v1beta1)';
    return new Error(`could not create admission objects: ${why}`);
  }
  const { context, target } = request;
  const uid = context.random.uuid();
  const review = buildAdmissionReview(request, invocation, { apiVersion, uid });
  const timeoutMs = (timeoutSeconds ?? DEFAULT_TIMEOUT_SECONDS) * 1000;
  const signal = target.request.signal();
  let reply: unknown;
  try {
    reply = await context.webhooks.call({ config: clientConfig, review, timeoutMs, signal });
  } catch (error) {
    return new Error(`failed to call webhook: ${errorMessage(error)}`);
  }
  try {
    return parseWebhookResponse(reply, { apiVersion, uid, mutating });
  } catch (error) {
    return new Error(`received invalid webhook response: ${errorMessage(error)}`);
  }
}

function ignoreFailure(
  request: AdmissionRequest,
  { hook, index }: WebhookInvocation,
  { asking, failure }: { asking: WebhookCallContext; failure: Error },
): void {
  const phase = asking.mutating ? 'mutation' : 'validating';
  const key = `failed-open.${phase}.webhook.admission.k8s.io/round_${asking.round}_index_${index}`;
  request.audit(key, hook.name);
  const fields = { webhook: hook.name, error: failure.message };
  request.context.logger.warn('failed calling webhook, failing open', fields);
}

/** Converts a webhook's rejection to a StatusError with an error code. */
function refusal(name: string, result: Status | undefined): StatusError {
  const deniedBy = `admission webhook ${JSON.stringify(name)} denied the request`;
  const { message = '', reason = '', code = 0, status = '', details } = result ?? {};
  const why = message === '' ? reason : message;
  return new StatusError({
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: status === '' || status === 'Success' ? 'Failure' : status,
    message: why === '' ? `${deniedBy} without explanation` : `${deniedBy}: ${why}`,
    ...(reason === '' ? {} : { reason }),
    ...(details === undefined ? {} : { details }),
    code: code < BAD_REQUEST ? BAD_REQUEST : code,
  });
}
