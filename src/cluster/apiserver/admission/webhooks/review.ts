// Builds AdmissionReviews (admission.k8s.io/v1 and v1beta1), and validates the responses.
import type { Status } from '../../../../core/api/generated/types.ts';
import { goQuote } from '../../../../core/api/meta/go-quote.ts';
import {
  isJsonObject,
  stringItems,
  stringOrEmpty,
  type JsonObject,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import type { ResourceDefinition } from '../../../../core/api/resource-definition.ts';
import type { AdmissionRequest } from '../admission-request.ts';
import type { ConvertedRequest, MatchedRequest } from '../match-request.ts';

const API_VERSION = 'admission.k8s.io/v1';
const BETA_VERSION = 'admission.k8s.io/v1beta1';
const KIND = 'AdmissionReview';

export interface WebhookResponse {
  readonly allowed: boolean;
  /** Operations of a JSON patch; undefined when nothing is to change. */
  readonly patch: string | undefined;
  readonly result: Status | undefined;
  readonly warnings: readonly string[];
  readonly auditAnnotations: Readonly<Record<string, string>>;
}

/** The first of a webhook's `admissionReviewVersions` that the server knows, as an apiVersion. */
export function reviewVersionOf(accepted: readonly string[]): string | undefined {
  return accepted
    .map((version) => `admission.k8s.io/${version}`)
    .find((apiVersion) => apiVersion === API_VERSION || apiVersion === BETA_VERSION);
}

export interface ReviewHeader {
  readonly apiVersion: string;
  /** The UID of the review, which the webhook's response must repeat. */
  readonly uid: string;
}

/** The review that is sent to a webhook. */
export function buildAdmissionReview(
  request: AdmissionRequest,
  matched: ConvertedRequest,
  { apiVersion, uid }: ReviewHeader,
): JsonObject {
  const shown = (value: KubernetesObject | undefined) => (value ?? null) as JsonObject | null;
  return {
    kind: KIND,
    apiVersion,
    request: {
      uid,
      ...reviewRequestAttributes(request, matched),
      object: shown(matched.object),
      oldObject: shown(matched.oldObject),
    },
  };
}

/** The review's request without its objects, which is also the CEL variable `request`. */
export function reviewRequestAttributes(
  request: AdmissionRequest,
  { form, subject }: MatchedRequest,
): JsonObject {
  const { target, dryRun } = request;
  const { resource } = target;
  const { user } = target.request;
  const part = subject.subresource;
  return {
    kind: kindOf(request.kind ?? form.resource),
    resource: resourceOf(form.resource),
    ...(part === '' ? {} : { subResource: part }),
    requestKind: kindOf(request.kind ?? resource),
    requestResource: resourceOf(resource),
    ...(part === '' ? {} : { requestSubResource: part }),
    ...textMember('name', subject.name),
    ...textMember('namespace', subject.namespace),
    operation: subject.operation,
    userInfo: {
      username: user.name,
      ...textMember('uid', user.uid),
      groups: [...user.groups],
      ...(user.extra ? { extra: user.extra as JsonObject } : {}),
    },
    dryRun,
    options: optionsOf(request),
  };
}

function kindOf({ group, version, kind }: ResourceDefinition): JsonObject {
  return { group, version, kind };
}

function resourceOf({ group, version, resource }: ResourceDefinition): JsonObject {
  return { group, version, resource };
}

function textMember(name: string, text: string): JsonObject {
  return text === '' ? {} : { [name]: text };
}

const OPTIONS: Readonly<Record<string, string>> = {
  create: 'CreateOptions',
  update: 'UpdateOptions',
  delete: 'DeleteOptions',
};

function optionsOf({ operation, target, dryRun }: AdmissionRequest): JsonObject | null {
  const kind = OPTIONS[operation];
  if (kind === undefined) return null;
  const { query } = target.request;
  const names =
    operation === 'delete' ? ['propagationPolicy'] : ['fieldManager', 'fieldValidation'];
  const given = names.map((name) => textMember(name, query.get(name) ?? ''));
  return {
    kind,
    apiVersion: 'meta.k8s.io/v1',
    ...(dryRun ? { dryRun: ['All'] } : {}),
    ...Object.assign({}, ...given),
  };
}

/** Parses a webhook's response. Throws Error if it is invalid. */
export function parseWebhookResponse(
  review: unknown,
  { apiVersion, uid, mutating }: ReviewHeader & { mutating: boolean },
): WebhookResponse {
  if (!isJsonObject(review)) throw new Error('webhook response was absent');
  const { response } = review;
  if (!isJsonObject(response)) throw new Error('webhook response was absent');
  // Kubernetes checks neither the uid, the type nor the patch type of a v1beta1 response.
  const isBeta = apiVersion === BETA_VERSION;
  if (!isBeta) checkHeader(review, { sent: uid, received: stringOrEmpty(response['uid']) });
  const { status } = response;
  return {
    allowed: response['allowed'] === true,
    patch: isBeta ? betaPatchOf(response) : patchOf(response, mutating),
    result: resultOf(status),
    warnings: stringItems(response['warnings']),
    auditAnnotations: textsOf(response['auditAnnotations']),
  };
}

function checkHeader(
  { apiVersion, kind }: JsonObject,
  uid: { sent: string; received: string },
): void {
  if (uid.received !== uid.sent) {
    throw new Error(`expected response.uid=${goQuote(uid.sent)}, got ${goQuote(uid.received)}`);
  }
  if (apiVersion === API_VERSION && kind === KIND) return;
  const version = stringOrEmpty(apiVersion);
  const got = `${version.includes('/') ? '' : '/'}${version}, Kind=${stringOrEmpty(kind)}`;
  throw new Error(`expected webhook response of ${API_VERSION}, Kind=${KIND}, got ${got}`);
}

function betaPatchOf({ patch }: JsonObject): string | undefined {
  return Buffer.from(stringOrEmpty(patch), 'base64').toString() || undefined;
}

function patchOf({ patch, patchType }: JsonObject, mutating: boolean): string | undefined {
  const encoded = stringOrEmpty(patch);
  const hasType = typeof patchType === 'string';
  if (!mutating) {
    if (encoded !== '') throw new Error('validating webhook may not return response.patch');
    if (hasType) throw new Error('validating webhook may not return response.patchType');
    return undefined;
  }
  if (encoded !== '' && !hasType) {
    throw new Error('webhook returned response.patch but not response.patchType');
  }
  if (encoded === '' && hasType) {
    throw new Error('webhook returned response.patchType but not response.patch');
  }
  if (encoded === '') return undefined;
  if (patchType === '') throw new Error('webhook returned invalid response.patchType of ""');
  if (patchType !== 'JSONPatch')
    throw new Error(`unsupported patch type ${goQuote(stringOrEmpty(patchType))}`);
  return Buffer.from(encoded, 'base64').toString();
}

function resultOf(value: unknown): Status | undefined {
  return isJsonObject(value) ? (value as unknown as Status) : undefined;
}

function textsOf(value: unknown): Record<string, string> {
  if (!isJsonObject(value)) return {};
  const entries = Object.entries(value);
  return Object.fromEntries(
    entries.filter((entry): entry is [string, string] => typeof entry[1] === 'string'),
  );
}
