// Adds up the members that a move would start against the quotas of the target cluster.
import { nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import { ignoring, StatusError } from '../../core/api/meta/status-error.ts';
import { isOfflineMember } from '../../core/api/ordinal/move-record.ts';
import { pods } from '../../core/api/resources.ts';
import { newJobName } from '../../core/volume-copy/leased-job.ts';
import { memberOf } from '../../core/volume-copy/plan/member.ts';
import { withVolumes } from '../stops/plan/next-admission.ts';
import type { CopyRoute } from './copy-order.ts';
import { replicasOf } from './plan/group/copies.ts';
import type { Obstacle } from './plan/pre-move-state.ts';
import { newQuotaDemand, podQuotaRefusalOf } from './plan/quota.ts';
import { readSideView } from './site.ts';
import { readQuotas } from './target-claims.ts';

/** A dry run is not charged to a quota, so the server judges each pod only by itself. */
export async function podQuotaObstacle(
  { from, to, record }: CopyRoute,
  ordinals: readonly number[],
  demand = newQuotaDemand(),
): Promise<Obstacle | undefined> {
  const namespace = namespaceOf(from.set);
  const quotas = await readQuotas(to.site, namespace);
  if (quotas.length === 0) return undefined;
  const isAlone = demand.pods.length === 0;
  const running = ordinals.filter((member) => !isOfflineMember(record, member));
  const members = from.group
    ? from.group.workloads.flatMap(replicasOf)
    : running.map((ordinal) => memberOf(to.set, ordinal));
  for (const { name, template } of members) {
    const { metadata, spec } = withVolumes(template);
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { ...metadata, namespace, name }, spec };
    // The server adds the defaults of a LimitRange. Without them, the sum can only be too low.
    const admitted = await to.site.client
      .resource(pods)
      .create({ ...pod, metadata: { ...pod.metadata, name: newJobName() } }, { dryRun: true })
      .catch(ignoring((error) => error instanceof StatusError && error.code < 500));
    demand.pods.push({ ...pod, spec: admitted?.spec ?? spec });
  }
  const there = await readSideView(to.site, from.set);
  demand.replaced.push(...there.pods, ...there.placeholders);
  const refusal = podQuotaRefusalOf(quotas, demand.pods, demand.replaced);
  if (refusal === undefined) return undefined;
  return {
    message: `${to.site.name} has no room for all members of ${isAlone && !from.group ? nameOf(from.set) : 'the release'}: ${refusal}`,
    action: 'raise that quota there',
  };
}
