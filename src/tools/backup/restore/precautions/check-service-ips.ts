// The precaution against a copy whose settings have the cluster IP of a Service of the original.
import type { Service } from '../../../../core/api/generated/types.ts';
import {
  titleOf,
  keyOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../../../core/api/meta/status-error.ts';
import { services } from '../../../../core/api/resources.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { asWarning, type Concern } from '../../../../core/base/pure/concern.ts';
import { listAll } from '../../../../core/client/list-all.ts';
import { BEFORE_NAME, linesOf } from '../copies/setting-lines.ts';
import { mayBeBesideOriginal } from './check-new-objects.ts';
import type { CheckedRestore } from './precaution.ts';

const SEPARATOR = new RegExp(String.raw`${BEFORE_NAME}|[^\d.]`, 'i');

/** Returns a sentence for each Service whose IPv4 address the settings of the object have. */
export function serviceIpsIn(object: KubernetesObject, originals: readonly Service[]): string[] {
  const words = new Set(linesOf(object).flatMap((line) => line.split(SEPARATOR)));
  return originals
    .filter((service) => keyOf(service) !== 'default/kubernetes')
    .filter(({ spec }) => spec?.clusterIP && words.has(spec.clusterIP))
    .map((service) => `${titleOf(object)} contains the cluster IP of Service ${keyOf(service)}`);
}

/** Throws OrdinalError `ORD_RESTORE_REACH`. The copy's own Services have no addresses yet. */
export async function serviceIps(restore: CheckedRestore): Promise<Concern[]> {
  const { cluster, created, exists, options } = restore;
  if (!mayBeBesideOriginal(restore) || restore.isIsolated) return [];
  const wanted = created.flatMap((part) => part.wanted).filter(({ skipped }) => !skipped);
  const original = wanted.map((one) => one.original).find((one) => one && namespaceOf(one));
  if (!original) return [];
  const live = await listAll(cluster.client.resource(services), {
    namespace: namespaceOf(original),
  }).catch(ignoring(isNotFoundOrForbidden));
  const texts: string[] = [];
  for (const { object } of wanted) {
    const found = serviceIpsIn(object, live?.items ?? []);
    if (found.length > 0 && !(await exists(object))) texts.push(...found);
  }
  if (texts.length === 0 || options.mayReachOriginal)
    return texts.map((text) => asWarning('service-ips', text));
  const message = `the copy would connect to the original, so nothing was changed: ${texts.join('; ')}`;
  const action = 'use --isolated with --new-namespace, or add --may-reach-original';
  throw new OrdinalError('ORD_RESTORE_REACH', message, { action });
}
