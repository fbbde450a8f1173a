// Authorizes approving and signing CSRs by signer, and restricts their subjects: upstream's
// CertificateApproval, CertificateSigning and CertificateSubjectRestriction.
import { parseCertificateRequest } from '../../../core/api/certificates/certificate-request.ts';
import { KUBE_CLIENT_SIGNER } from '../../../core/api/certificates/signers.ts';
import type { CertificateSigningRequest } from '../../../core/api/generated/types.ts';
import { goQuote } from '../../../core/api/meta/go-quote.ts';
import { semanticEqual } from '../../../core/api/meta/json-equal.ts';
import { MASTERS_GROUP } from '../api-request.ts';
import {
  admissionForbiddenError,
  asRequestFor,
  asSubresourceRequest,
  type AdmissionRequest,
  type AdmissionStep,
} from './admission-request.ts';

const REQUESTS = 'certificatesigningrequests';
const GROUP = 'certificates.k8s.io';

/** Throws 403. */
export const certificateSubject: AdmissionStep = (request) =>
  refuseMasters(asRequestFor(request, REQUESTS, 'create', 'update'));

/** Throws 403. */
export const certificateApproval: AdmissionStep = (request) =>
  requireRight(asSubresourceRequest(request, REQUESTS, 'approval'), 'approve');

/** Throws 403. */
export const certificateSigning: AdmissionStep = (request) => {
  const status = asSubresourceRequest<CertificateSigningRequest>(request, REQUESTS, 'status');
  if (status && !semanticEqual(status.object.status, status.old?.status)) {
    requireRight(status, 'sign');
  }
};

function requireRight(
  request: AdmissionRequest<CertificateSigningRequest> | undefined,
  verb: 'approve' | 'sign',
): void {
  if (!request) return;
  const { spec } = request.old ?? request.object;
  const name = spec.signerName;
  const wildcard = `${name.split('/', 1)[0] ?? ''}/*`;
  if ([name, wildcard].some((signer) => isAllowed(request, verb, signer))) return;
  const why = `user not permitted to ${verb} requests with signerName ${goQuote(name)}`;
  throw admissionForbiddenError(request, why);
}

function isAllowed({ context, target }: AdmissionRequest, verb: string, name: string): boolean {
  const signer = { group: GROUP, resource: 'signers', subresource: '', namespace: '', name };
  return context.authorizer.decide(target.request.user, { verb, ...signer }).allowed;
}

/** Refuses client certificates for system:masters, whose access could not be revoked. */
function refuseMasters(request: AdmissionRequest<CertificateSigningRequest> | undefined): void {
  if (request?.object.spec?.signerName !== KUBE_CLIENT_SIGNER) return;
  let organizations: readonly string[];
  try {
    ({ organizations } = parseCertificateRequest(request.object.spec.request));
  } catch (error) {
    throw admissionForbiddenError(request, `failed to parse CSR: ${(error as Error).message}`);
  }
  if (!organizations.includes(MASTERS_GROUP)) return;
  const why = `use of ${KUBE_CLIENT_SIGNER} signer with ${MASTERS_GROUP} group is not allowed`;
  throw admissionForbiddenError(request, why);
}
