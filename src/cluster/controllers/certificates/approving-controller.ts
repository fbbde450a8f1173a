// Automatically approves authorized requests for kubelet client certificates.
import { parseCertificateRequest } from '../../../core/api/certificates/certificate-request.ts';
import {
  KUBELET_CLIENT_SIGNER,
  kubeletClientProblem,
} from '../../../core/api/certificates/signers.ts';
import type {
  CertificateSigningRequest,
  SubjectAccessReview,
} from '../../../core/api/generated/types.ts';
import { certificateSigningRequests } from '../../../core/api/other-resources.ts';
import { subjectAccessReviews } from '../../../core/api/resources.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { Client } from '../../../core/client/client.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createCsrController } from './request-controller.ts';

const APPROVED = 'kubelet client certificate after SubjectAccessReview.';

/** Upstream's csrapproving. */
export function createCsrApprovingController(context: ControllerContext): Runnable {
  const { client } = context;
  return createCsrController(context, 'csrapproving', async (request) => {
    const types = (request.status?.conditions ?? []).map(({ type }) => type);
    if (types.includes('Approved') || types.includes('Denied')) return;
    for (const { right, text } of rightsFor(request)) {
      if (!(await mayHave(client, request, right))) continue;
      await approve(client, request, text);
      return;
    }
  });
}

/** The subresources that can authorize the request, the weakest permission first. */
function rightsFor({ spec }: CertificateSigningRequest): { right: string; text: string }[] {
  if (spec.signerName !== KUBELET_CLIENT_SIGNER) return [];
  const wanted = parseCertificateRequest(spec.request);
  if (kubeletClientProblem(wanted, spec.usages ?? []) !== undefined) return [];
  const forOther = { right: 'nodeclient', text: `Auto approving ${APPROVED}` };
  const forItself = { right: 'selfnodeclient', text: `Auto approving self ${APPROVED}` };
  return wanted.commonName === spec.username ? [forItself, forOther] : [forOther];
}

async function mayHave(
  client: Client,
  { spec }: CertificateSigningRequest,
  subresource: string,
): Promise<boolean> {
  const { username = '', uid = '', groups = [], extra = {} } = spec;
  const review: SubjectAccessReview = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SubjectAccessReview',
    metadata: {},
    spec: {
      user: username,
      uid,
      groups: [...groups],
      extra,
      resourceAttributes: {
        group: 'certificates.k8s.io',
        resource: 'certificatesigningrequests',
        verb: 'create',
        subresource,
        version: '*',
      },
    },
  };
  const answer = await client.resource(subjectAccessReviews).create(review);
  return answer.status?.allowed === true;
}

async function approve(client: Client, request: CertificateSigningRequest, message: string) {
  const approved = { type: 'Approved', status: 'True', reason: 'AutoApproved', message };
  const conditions = [...(request.status?.conditions ?? []), approved];
  await client.resource(certificateSigningRequests).patch(
    { name: request.metadata.name ?? '', subresource: 'approval' },
    {
      type: 'merge',
      body: {
        metadata: { resourceVersion: request.metadata.resourceVersion },
        status: { conditions },
      },
    },
  );
}
