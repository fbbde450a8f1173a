// Validates the conversion strategy of a CRD, None or Webhook (API-1008).
import { webhookPathFaults } from '../admissionregistration/webhook-validation.ts';
import { requiredOneOf } from '../core/field-rules.ts';
import type {
  ApiextensionsV1WebhookClientConfig,
  CustomResourceConversion,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  forbidden,
  invalidForEach,
  invalidValue,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { validateDns1035Label } from '../meta/names.ts';

type Causes = readonly StatusCause[];

const REVIEW_VERSIONS = ['v1', 'v1beta1'];

/** Validates a conversion. */
export function checkConversion(
  { strategy, webhook }: CustomResourceConversion,
  path: FieldPath,
): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, requiredOneOf(strategy, path.child('strategy'), ['None', 'Webhook']));
  const config = path.child('webhookClientConfig');
  const reviews = path.child('conversionReviewVersions');
  if (strategy === 'Webhook') {
    addAll(causes, checkClient(webhook?.clientConfig, config));
    addAll(causes, checkReviews(webhook?.conversionReviewVersions ?? [], reviews));
    return causes;
  }
  const message = 'should not be set when strategy is not set to Webhook';
  if (webhook?.clientConfig) causes.push(forbidden(config, message));
  if ((webhook?.conversionReviewVersions ?? []).length > 0)
    causes.push(forbidden(reviews, message));
  return causes;
}

function checkClient(
  config: ApiextensionsV1WebhookClientConfig | undefined,
  path: FieldPath,
): Causes {
  if (!config) return [required(path, 'required when strategy is set to Webhook')];
  if ((config.url === undefined) === (config.service === undefined))
    return [required(path, 'exactly one of url or service is required')];
  if (config.url !== undefined) return checkUrl(config.url, path.child('url'));
  if (config.service) return checkService(config.service, path.child('service'));
  return [];
}

const FORM = '; desired format: https://host[/path]';

function checkUrl(text: string, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  if (!URL.canParse(text)) {
    causes.push(
      required(path, `url must be a valid URL: parse ${JSON.stringify(text)}: invalid URI${FORM}`),
    );
    return causes;
  }
  const url = new URL(text);
  const scheme = url.protocol.slice(0, -1);
  if (scheme !== 'https') {
    causes.push(invalidValue(path, scheme, `'https' is the only allowed URL scheme${FORM}`));
  }
  if (url.host === '') causes.push(invalidValue(path, '', `host must be specified${FORM}`));
  if (url.username !== '') {
    causes.push(invalidValue(path, url.username, 'user information is not permitted in the URL'));
  }
  if (url.hash !== '') {
    causes.push(invalidValue(path, url.hash.slice(1), 'fragments are not permitted in the URL'));
  }
  if (url.search !== '') {
    const query = url.search.slice(1);
    causes.push(invalidValue(path, query, 'query parameters are not permitted in the URL'));
  }
  return causes;
}

function checkService(
  service: NonNullable<ApiextensionsV1WebhookClientConfig['service']>,
  path: FieldPath,
): Causes {
  const { name, namespace, path: urlPath, port = 443 } = service;
  const causes: StatusCause[] = [];
  if (name === '') causes.push(required(path.child('name'), 'service name is required'));
  if (namespace === '')
    causes.push(required(path.child('namespace'), 'service namespace is required'));
  if (port < 1 || port > 65_535) {
    const message = 'port is not valid: must be between 1 and 65535, inclusive';
    causes.push(invalidValue(path.child('port'), port, message));
  }
  for (const fault of webhookPathFaults(urlPath ?? '')) {
    causes.push(invalidValue(path.child('path'), urlPath, fault));
  }
  return causes;
}

function checkReviews(versions: readonly string[], path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  if (versions.length === 0) {
    causes.push(required(path));
    return causes;
  }
  const seen = new Set<string>();
  for (const [index, version] of versions.entries()) {
    const at = path.index(index);
    if (seen.has(version)) causes.push(invalidValue(at, version, 'duplicate version'));
    else addAll(causes, invalidForEach(at, version, validateDns1035Label(version)));
    seen.add(version);
  }
  if (versions.some((version) => REVIEW_VERSIONS.includes(version))) return causes;
  causes.push(
    invalidValue(path, versions, `must include at least one of ${REVIEW_VERSIONS.join(', ')}`),
  );
  return causes;
}
