// Signs approved requests for the signers of Kubernetes whose certificates the API server trusts;
// other signers are ignored.
import { parseCertificateRequest } from '../../../core/api/certificates/certificate-request.ts';
import { isApproved, isOwnSigner, signerProblem } from '../../../core/api/certificates/signers.ts';
import type { CertificateSigningRequest } from '../../../core/api/generated/types.ts';
import { certificateSigningRequests } from '../../../core/api/other-resources.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createCsrController } from './request-controller.ts';

/** Returns the signed certificate as PEM. */
export type SignCertificate = (wish: {
  readonly request: string;
  readonly usages: readonly string[];
  readonly expirationSeconds: number | undefined;
}) => string;

/** The equivalent of upstream's csrsigning controller. One instance handles all signers. */
export function createSigningController(
  context: ControllerContext,
  { sign }: { sign: SignCertificate },
): Runnable {
  const api = context.client.resource(certificateSigningRequests);
  return createCsrController(context, 'csrsigning', async (request) => {
    const { spec, status } = request;
    const conditions = status?.conditions ?? [];
    if (!isOwnSigner(spec.signerName) || !isApproved(request)) return;
    if (conditions.some(({ type, status: value }) => type === 'Failed' && value === 'True')) return;
    const problem = problemOf(request);
    await api.updateStatus({
      ...request,
      status:
        problem === undefined
          ? {
              ...status,
              certificate: Buffer.from(sign(signingRequestOf(request))).toString('base64'),
            }
          : { ...status, conditions: [...conditions, failure(problem)] },
    });
  });
}

function problemOf({ spec }: CertificateSigningRequest): string | undefined {
  const wanted = parseCertificateRequest(spec.request);
  return signerProblem(spec.signerName, wanted, spec.usages ?? []);
}

function signingRequestOf({ spec }: CertificateSigningRequest) {
  const { request, usages = [], expirationSeconds } = spec;
  return { request, usages, expirationSeconds };
}

const failure = (message: string) => ({
  type: 'Failed',
  status: 'True',
  reason: 'SignerValidationFailure',
  message,
});
