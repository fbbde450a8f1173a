// Validates CertificateSigningRequests. Only /approval may approve or deny one, and only /status
// may set its certificate.
import { X509Certificate } from 'node:crypto';
import type { Causes } from '../core/field-rules.ts';
import { pathSegmentName, validateMetadata } from '../core/object-meta-validation.ts';
import type {
  CertificateSigningRequest,
  CertificateSigningRequestCondition,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  duplicate,
  fieldPath,
  forbidden,
  invalidForEach,
  invalidValue,
  notSupported,
  required,
  tooLong,
  type FieldPath,
} from '../meta/field-errors.ts';
import { semanticEqual } from '../meta/json-equal.ts';
import { validateDns1123Label, validateDns1123Subdomain } from '../meta/names.ts';
import { parseCertificateRequest } from './certificate-request.ts';
import { KEY_USAGES } from './key-usages.ts';

const SPEC = fieldPath('spec');
const CONDITIONS = fieldPath('status', 'conditions');
const CERTIFICATE = fieldPath('status', 'certificate');
const SECONDS_MIN = 600;
const DOMAIN_MAX = 253;
const SIGNER_MAX = DOMAIN_MAX + DOMAIN_MAX + 63 + 2;
const LEGACY_SIGNER = 'kubernetes.io/legacy-unknown';
/** These conditions cannot be withdrawn: they are True or absent. */
const VERDICTS: readonly string[] = ['Approved', 'Denied', 'Failed'];
const STATUSES: readonly string[] = ['False', 'True', 'Unknown'];

/** What a write may change beyond the metadata. */
export interface MutableParts {
  readonly verdict: boolean;
  readonly certificate: boolean;
}

export function validateSigningRequest(
  { metadata, spec, status }: CertificateSigningRequest,
  old?: CertificateSigningRequest,
): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateMetadata(metadata, { namespaced: false, nameRule: pathSegmentName }));
  const problem = requestProblem(spec.request);
  if (problem !== undefined)
    causes.push(invalidValue(SPEC.child('request'), spec.request, problem));
  addAll(causes, validateUsages(spec.usages ?? []));
  addAll(causes, validateSigner(spec.signerName));
  const { expirationSeconds: seconds } = spec;
  if (seconds !== undefined && seconds < SECONDS_MIN) {
    const why = 'may not specify a duration less than 600 seconds (10 minutes)';
    causes.push(invalidValue(SPEC.child('expirationSeconds'), seconds, why));
  }
  addAll(causes, validateConditions(status?.conditions ?? []));
  const { certificate = '' } = status ?? {};
  if (certificate === (old?.status?.certificate ?? '')) return causes;
  const fault = certificateProblem(certificate);
  if (fault !== undefined) causes.push(invalidValue(CERTIFICATE, '<certificate data>', fault));
  return causes;
}

export function validateSigningRequestUpdate(
  object: CertificateSigningRequest,
  old: CertificateSigningRequest,
  changeable: MutableParts,
): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateSigningRequest(object, old));
  addAll(causes, validateVerdicts(object, old, changeable.verdict));
  const certificate = old.status?.certificate ?? '';
  if ((object.status?.certificate ?? '') === certificate) return causes;
  if (!changeable.certificate) {
    causes.push(forbidden(CERTIFICATE, 'updates may not set certificate content'));
  } else if (certificate !== '') {
    causes.push(forbidden(CERTIFICATE, 'updates may not modify existing certificate content'));
  }
  return causes;
}

function validateVerdicts(
  object: CertificateSigningRequest,
  old: CertificateSigningRequest,
  changeable: boolean,
): Causes {
  const changes = VERDICTS.map((type) => ({
    what: `a condition of type "${type}"`,
    kept: type === 'Failed' || changeable,
    before: conditionsOf(old, type),
    after: conditionsOf(object, type),
  }));
  const causes: StatusCause[] = [];
  for (const { what, before, after } of changes) {
    if (after.length >= before.length) continue;
    causes.push(forbidden(CONDITIONS, `updates may not remove ${what}`));
  }
  for (const { what, kept, before, after } of changes) {
    if (kept || after.length < before.length) continue;
    if (after.length > before.length)
      causes.push(forbidden(CONDITIONS, `updates may not add ${what}`));
    else if (!semanticEqual(before, after)) {
      causes.push(forbidden(CONDITIONS, `updates may not modify ${what}`));
    }
  }
  return causes;
}

function requestProblem(request: string | undefined): string | undefined {
  try {
    return parseCertificateRequest(request ?? '').signatureProblem();
  } catch (error) {
    return (error as Error).message;
  }
}

function validateUsages(usages: readonly string[]): Causes {
  const path = SPEC.child('usages');
  const causes: StatusCause[] = [];
  if (usages.length === 0) causes.push(required(path));
  for (const [index, usage] of usages.entries()) {
    if (!KEY_USAGES.includes(usage))
      causes.push(notSupported(path.index(index), usage, KEY_USAGES));
  }
  for (const [index, usage] of usages.entries()) {
    if (usages.indexOf(usage) < index) causes.push(duplicate(path.index(index), usage));
  }
  return causes;
}

function validateSigner(signer: string | undefined): Causes {
  const path = SPEC.child('signerName');
  const causes: StatusCause[] = [];
  if (signer === LEGACY_SIGNER) {
    const why = 'the legacy signerName is not allowed via this API version';
    causes.push(invalidValue(path, signer, why));
    return causes;
  }
  addAll(causes, validateSignerName(signer ?? '', path));
  return causes;
}

/** The name of a signer: a domain and a path of one segment. */
function validateSignerName(signer: string, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  if (signer === '') {
    causes.push(required(path));
    return causes;
  }
  const [domain = '', name = '', ...rest] = signer.split('/');
  if (!signer.includes('/') || rest.length > 0) {
    const form = "of the form 'example.com/signer-name'";
    causes.push(invalidValue(path, signer, `must be a fully qualified domain and path ${form}`));
    return causes;
  }
  if (domain.length > DOMAIN_MAX) causes.push(tooLong(path, DOMAIN_MAX));
  const labels = domain.split('.');
  addAll(causes, invalidForEach(path, domain, firstProblems(labels, validateDns1123Label)));
  if (labels.length < 2) {
    const why = 'should be a domain with at least two segments separated by dots';
    causes.push(invalidValue(path, domain, why));
  }
  addAll(
    causes,
    invalidForEach(path, name, firstProblems(name.split('.'), validateDns1123Subdomain)),
  );
  if (signer.length > SIGNER_MAX) causes.push(tooLong(path, SIGNER_MAX));
  return causes;
}

/** Returns the validation messages of the first invalid label. */
function firstProblems(
  labels: readonly string[],
  validate: (label: string) => readonly string[],
): string[] {
  const bad = labels.find((label) => validate(label).length > 0);
  if (bad === undefined) return [];
  return validate(bad).map((message) => `validating label ${JSON.stringify(bad)}: ${message}`);
}

function validateConditions(conditions: readonly CertificateSigningRequestCondition[]): Causes {
  const seen = new Set<string>();
  const causes: StatusCause[] = [];
  for (const [index, { type, status }] of conditions.entries()) {
    const path = CONDITIONS.index(index);
    const isVerdict = VERDICTS.includes(type);
    const statuses = isVerdict ? ['True'] : STATUSES;
    if (!type) causes.push(required(path.child('type')));
    if (!status) causes.push(required(path.child('status')));
    else if (!statuses.includes(status))
      causes.push(notSupported(path.child('status'), status, statuses));
    const opposite = type === 'Approved' ? 'Denied' : type === 'Denied' ? 'Approved' : undefined;
    if (opposite !== undefined && seen.has(opposite)) {
      const why = 'Approved and Denied conditions are mutually exclusive';
      causes.push(invalidValue(CONDITIONS, type, why));
    }
    if (seen.has(type)) causes.push(duplicate(path.child('type'), type));
    seen.add(type);
  }
  return causes;
}

function conditionsOf({ status }: CertificateSigningRequest, type: string) {
  return (status?.conditions ?? []).filter((condition) => condition.type === type);
}

/**
 * Checks that `base64` is empty or encodes one or more PEM certificates. Returns the error, if any.
 */
function certificateProblem(base64: string): string | undefined {
  if (base64 === '') return undefined;
  const text = Buffer.from(base64, 'base64').toString('latin1');
  const blocks = [...text.matchAll(/-----BEGIN ([^-]+)-----\s([\s\S]*?)-----END \1-----/g)];
  if (blocks.length === 0) return 'must contain at least one CERTIFICATE PEM block';
  for (const [block, type = '', content = ''] of blocks) {
    if (type !== 'CERTIFICATE') {
      return `only CERTIFICATE PEM blocks are allowed, found ${JSON.stringify(type)}`;
    }
    if (content.includes(':')) return 'no PEM block headers are permitted';
    if (!parseCertificate(block)) return 'x509: malformed certificate';
  }
  return undefined;
}

function parseCertificate(block: string): X509Certificate | undefined {
  try {
    return new X509Certificate(block);
  } catch {
    return undefined;
  }
}
