// The shared base of the CSR controllers. It syncs a request whenever the request changes, until it
// has a certificate.
import type { CertificateSigningRequest } from '../../../core/api/generated/types.ts';
import { isNotFoundOrConflict } from '../../../core/api/meta/status-error.ts';
import { certificateSigningRequests } from '../../../core/api/other-resources.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { watchObjects } from '../../../core/client/watches.ts';

/** Handles one request. A conflict or a deleted request is not a failure. */
export type HandleCsr = (request: CertificateSigningRequest) => Promise<void>;

/** A controller that calls `handle` for each request without a certificate. */
export function createCsrController(
  { informers, clock, logger, metrics }: ControllerContext,
  name: string,
  handle: HandleCsr,
): Runnable {
  const informer = informers.informer(certificateSigningRequests);
  return createController({
    name,
    watches: [watchObjects(informer)],
    clock,
    logger,
    metrics,
    async reconcile(key) {
      const request = informer.lister.get({ name: key });
      if (!request || (request.status?.certificate ?? '') !== '') return;
      try {
        await handle(request);
      } catch (error) {
        if (!isNotFoundOrConflict(error)) throw error;
      }
    },
  });
}
