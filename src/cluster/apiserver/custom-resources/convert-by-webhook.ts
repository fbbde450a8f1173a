// Converts custom resources with a webhook (API-1008), and validates the result. Of the metadata, a
// conversion may change only labels and annotations.
import type { WebhookConversion } from '../../../core/api/generated/types.ts';
import { jsonText } from '../../../core/api/meta/exact-json.ts';
import { isJsonObject, type Json, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { internalError } from '../../../core/api/meta/status-error.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Random } from '../../../core/base/random.ts';
import type { WebhookClient } from '../webhooks/webhook-client.ts';

/** Converts objects of one kind to `apiVersion`, and keeps their order. Throws StatusError 500. */
export type ConvertObjects = (
  objects: readonly KubernetesObject[],
  apiVersion: string,
) => Promise<KubernetesObject[]>;

export interface ConversionOptions {
  readonly webhook: WebhookConversion;
  readonly client: WebhookClient;
  readonly random: Random;
}

const TIMEOUT_MS = 30_000;
/** The most objects in one ConversionReview. */
const OBJECTS_MAX = 500;
const GROUP = 'apiextensions.k8s.io';

export function createWebhookConverter(options: ConversionOptions): ConvertObjects {
  return async (objects, apiVersion) => {
    const converted: KubernetesObject[] = [];
    for (let start = 0; start < objects.length; start += OBJECTS_MAX) {
      const some = objects.slice(start, start + OBJECTS_MAX);
      converted.push(...(await convertSome(options, some, apiVersion)));
    }
    return converted;
  };
}

async function convertSome(
  options: ConversionOptions,
  objects: readonly KubernetesObject[],
  apiVersion: string,
): Promise<KubernetesObject[]> {
  const [first] = objects;
  const what = `conversion webhook for ${first?.apiVersion ?? ''}, Kind=${first?.kind ?? ''}`;
  try {
    const converted = await ask(options, objects, apiVersion);
    if (converted.length !== objects.length) {
      const counts = `${converted.length} objects, expected ${objects.length}`;
      throw new ConversionError(`returned ${counts}`);
    }
    return objects.map((object, index) => checked(object, converted[index], { apiVersion, index }));
  } catch (error) {
    if (error instanceof ConversionError) throw internalError(`${what} ${error.message}`);
    throw internalError(`${what} failed: ${errorMessage(error)}`);
  }
}

/** The webhook returned an invalid response. */
class ConversionError extends Error {
  override name = 'ConversionError';
}

async function ask(
  { webhook, client, random }: ConversionOptions,
  objects: readonly KubernetesObject[],
  desiredAPIVersion: string,
): Promise<Json[]> {
  const version = webhook.conversionReviewVersions.find((reviewVersion) =>
    ['v1', 'v1beta1'].includes(reviewVersion),
  );
  const apiVersion = `${GROUP}/${version ?? 'v1'}`;
  const uid = random.uuid();
  const request = { uid, desiredAPIVersion, objects };
  const review = { kind: 'ConversionReview', apiVersion, request };
  const config = webhook.clientConfig ?? {};
  const signal = new AbortController().signal;
  const answer = await client.call({ config, review, timeoutMs: TIMEOUT_MS, signal });
  const response = isJsonObject(answer) ? answer['response'] : undefined;
  if (!isJsonObject(response)) throw new Error('no response provided');
  const { uid: echoed, result, convertedObjects } = response;
  if (echoed !== uid) {
    const got = jsonText(echoed ?? '');
    throw new Error(`expected response.uid=${JSON.stringify(uid)}, got ${got}`);
  }
  const { status, message } = isJsonObject(result) ? result : {};
  if (status !== 'Success') {
    const told = typeof message === 'string' && message !== '';
    const shown = typeof status === 'string' ? status : '';
    throw new Error(told ? message : `response.result.status was '${shown}', not 'Success'`);
  }
  return Array.isArray(convertedObjects) ? convertedObjects : [];
}

function checked(
  object: KubernetesObject,
  answer: Json | undefined,
  { apiVersion, index }: { apiVersion: string; index: number },
): KubernetesObject {
  const complain = (why: string): never => {
    throw new ConversionError(`returned invalid converted object at index ${index}: ${why}`);
  };
  if (!isJsonObject(answer)) return complain('it is not an object');
  const { metadata: own } = answer;
  if (answer['apiVersion'] !== apiVersion) {
    const got = jsonText(answer['apiVersion'] ?? '');
    return complain(`invalid groupVersion (expected ${apiVersion}, received ${got})`);
  }
  if (answer['kind'] !== object.kind) {
    const got = jsonText(answer['kind'] ?? '');
    return complain(`invalid kind (expected ${object.kind}, received ${got})`);
  }
  if (!isJsonObject(own)) return complain('missing metadata in converted object');
  const { name, namespace, uid } = object.metadata;
  for (const [field, value] of Object.entries({ name, namespace, uid })) {
    if ((own[field] ?? '') === (value ?? '')) continue;
    const shown = field === 'uid' ? 'UID' : field;
    complain(`must have the same ${shown}: ${value ?? ''} != ${jsonText(own[field] ?? '')}`);
  }
  const { labels, annotations } = own;
  const { labels: _labels, annotations: _annotations, ...kept } = object.metadata;
  const metadata = {
    ...kept,
    ...(isJsonObject(labels) ? { labels: labels as Record<string, string> } : {}),
    ...(isJsonObject(annotations) ? { annotations: annotations as Record<string, string> } : {}),
  };
  return { ...(answer as unknown as KubernetesObject), metadata };
}
