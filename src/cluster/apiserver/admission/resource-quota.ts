// Charges a write to the status of its namespace's quotas immediately, so that concurrent writes
// cannot exceed them. The controller accounts for freed resources. This is the last admission step,
// so that rejected writes are not charged.
import type { ResourceQuota } from '../../../core/api/generated/types.ts';
import { resourceQuotas } from '../../../core/api/other-resources.ts';
import { chargeQuota, type QuotaCharge } from '../../../core/api/quota/charge-quota.ts';
import { quotaEvaluator } from '../../../core/api/quota/quota-evaluators.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { StoredEntry } from '../../storage/store.ts';
import { collectionPrefix } from '../registry/object-keys.ts';
import { encodeObject, storedObjectOf } from '../registry/stored-view.ts';
import { admissionForbiddenError, type AdmissionRequest } from './admission-request.ts';

interface Payment {
  readonly entry: StoredEntry;
  readonly quota: ResourceQuota;
}

/** Throws 403 if the write exceeds a quota, or omits resources that a quota requires. */
export function resourceQuota(request: AdmissionRequest): void {
  const charge = chargeOf(request);
  if (!charge) return;
  const payments = entriesOf(request).flatMap((entry) => pay(request, entry, charge));
  if (request.dryRun) return;
  for (const payment of payments) write(request, payment);
}

function chargeOf(request: AdmissionRequest): QuotaCharge | undefined {
  const { target, operation, object, old, context } = request;
  const { resource, info } = target;
  if (operation === 'delete' || operation === 'connect') return undefined;
  if (info.namespace === '' || !resource.namespaced) return undefined;
  const prefix = collectionPrefix(resourceQuotas, info.namespace);
  if (context.store.count(prefix) === 0) return undefined;
  const evaluator = quotaEvaluator(resource);
  if (!evaluator?.handles({ operation, subresource: info.subresource })) return undefined;
  return { evaluator, object, old, nowMs: context.clock.now() };
}

/**
 * The latest state of the namespace's ResourceQuotas, including writes that are not published yet.
 */
function entriesOf({ context, target }: AdmissionRequest): StoredEntry[] {
  const { store } = context;
  const { entries } = store.list(collectionPrefix(resourceQuotas, target.info.namespace));
  return entries.flatMap(({ key }) => store.getLatest(key) ?? []);
}

function pay(request: AdmissionRequest, entry: StoredEntry, charge: QuotaCharge): Payment[] {
  const quota = storedObjectOf(entry).object as ResourceQuota;
  const result = chargeQuota(quota, charge);
  if ('refusal' in result) throw admissionForbiddenError(request, result.refusal);
  if (result.used === undefined) return [];
  return [{ entry, quota: { ...quota, status: { ...quota.status, used: result.used } } }];
}

function write({ context }: AdmissionRequest, { entry, quota }: Payment): void {
  const encode = (revision: number) => encodeObject(quota, revision);
  const written = context.store.put(entry.key, encode, { ifRevision: entry.revision });
  written.catch((error: unknown) => {
    const name = quota.metadata.name;
    context.logger.warn('cannot update the usage of a ResourceQuota', {
      quota: name,
      error: errorMessage(error),
    });
  });
}
