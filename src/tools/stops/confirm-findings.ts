// Looks at the PVCs before a command asks about a database that seems to be outside them.
import { claimNames } from '../../core/api/core/volume/claims-of-pod.ts';
import type { Pod } from '../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import { persistentVolumeClaims } from '../../core/api/resources.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import {
  operationContextOf,
  timeoutOf,
  type OperationContext,
} from '../../core/volume-copy/operation-context.ts';
import { lookForOwnFiles } from './find-own-files.ts';
import type { PodWithDataOutside } from './plan/finding-states.ts';

/** Somebody waits for the question, so a helper pod gets about the time to pull its image. */
const LOOK_MS_MAX = 90_000;

/**
 * Adds the result of the look to each finding. It creates at most one helper pod for each pod, and
 * none without a finding.
 */
export async function confirmFindings(
  cluster: OpenCluster,
  found: readonly PodWithDataOutside[],
  given: Partial<OperationContext> = {},
): Promise<PodWithDataOutside[]> {
  const context = operationContextOf(given);
  const work = { ...context, timeoutMs: Math.min(timeoutOf(context), LOOK_MS_MAX) };
  const examined: PodWithDataOutside[] = [];
  for (const pod of new Set(found.map((finding) => finding.pod))) {
    const own = found.filter((finding) => finding.pod === pod);
    const member = { name: nameOf(pod), template: { spec: pod.spec }, pod };
    const claims = await readBoundClaims(cluster, pod);
    const findings = own.map(({ outside }) => outside);
    const results = await lookForOwnFiles(cluster, { pod, member, claims, findings }, work);
    examined.push(...own.map((finding) => ({ ...finding, look: results.get(finding.outside) })));
  }
  return examined;
}

/** A PVC that cannot be read is not examined, whatever the cause. */
export async function readBoundClaims({ client }: Pick<OpenCluster, 'client'>, pod: Pod) {
  const api = client.resource(persistentVolumeClaims);
  const namespace = namespaceOf(pod);
  const claims = await Promise.all(
    claimNames(pod).map((name) => api.get({ namespace, name }).catch(() => undefined)),
  );
  return claims
    .filter((claim) => claim !== undefined)
    .filter(({ status }) => status?.phase === 'Bound');
}
