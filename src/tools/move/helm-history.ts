// Brings the records of a Helm release up to date in the target cluster, so that its history ends
// with one deployed revision.
import type { Secret } from '../../core/api/generated/types.ts';
import { jsonEqual } from '../../core/api/meta/json-equal.ts';
import { nameOf, namespacedName, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import { annotationOf, PLACEHOLDER_FOR_ANNOTATION } from '../../core/api/ordinal/move-record.ts';
import { configApiOf } from './compare-configs.ts';
import type { PreMoveState } from './plan/pre-move-state.ts';
import type { MoveCluster } from './site.ts';

export const lastHelmRevisionOf = (records: readonly KubernetesObject[]) =>
  Math.max(0, ...records.map(({ metadata }) => Number(metadata.labels?.['version']) || 0));

/** The user has installed the chart at the target, so the two histories must not be mixed. */
export function isInstalledAtTarget(
  { target: { set } }: PreMoveState,
  recordsThere: readonly KubernetesObject[],
): boolean {
  const isOurSet = annotationOf(set, PLACEHOLDER_FOR_ANNOTATION)?.includes(' ') === true;
  return !isOurSet && set !== undefined && recordsThere.length > 0;
}

/** `records` are those of the source cluster, and `present` those that the target had already. */
export async function updateHelmHistory(
  target: MoveCluster,
  records: readonly KubernetesObject[],
  present: readonly KubernetesObject[],
): Promise<void> {
  for (const old of present) {
    const api = configApiOf(target, old);
    const record = records.find(
      (other) => other.kind === old.kind && nameOf(other) === nameOf(old),
    );
    const { data } = (record ?? {}) as Partial<Secret>;
    if (record && !jsonEqual(data ?? {}, (old as Secret).data ?? {})) {
      const body = { metadata: { labels: record.metadata.labels }, data };
      await api.patch(namespacedName(old), { type: 'merge', body });
    }
    // Helm has pruned this revision at the source, after it had superseded it.
    if (!record && old.metadata.labels?.['status'] === 'deployed')
      await api.delete(namespacedName(old)).catch(ignoring(isNotFound));
  }
}
