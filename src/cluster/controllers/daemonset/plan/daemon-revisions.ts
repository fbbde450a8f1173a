// The ControllerRevisions of a DaemonSet, which `kubectl rollout undo` uses.
import type { ControllerRevision, DaemonSet, Pod } from '../../../../core/api/generated/types.ts';
import { controllerReference, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import {
  dataText,
  revisionHash,
  sortRevisions,
  templateData,
} from '../../../../core/workload/plan/revision-data.ts';
import { HASH_LABEL } from './daemon-pod.ts';

export interface DaemonRevisions {
  /** The revision of the current template. It has no resourceVersion if it must be created. */
  readonly current: ControllerRevision;
  /** The new number of the current revision; undefined if it is already the highest. */
  readonly raiseTo: number | undefined;
  /** The revisions of earlier templates, oldest first. */
  readonly old: readonly ControllerRevision[];
}

/**
 * Splits `owned`, the DaemonSet's revisions in any order, into the current revision and the old
 * ones.
 */
export function findRevisions(
  set: DaemonSet,
  owned: readonly ControllerRevision[],
): DaemonRevisions {
  const text = dataText(templateData(set.spec?.template));
  const sorted = sortRevisions(owned);
  const known = sorted.filter(({ data }) => dataText(data) === text).at(-1);
  const old = sorted.filter((revision) => revision !== known);
  const next = Math.max(0, ...old.map(({ revision }) => Number(revision))) + 1;
  if (!known) return { current: buildRevision(set, next), raiseTo: undefined, old };
  const isNewest = Number(known.revision) >= next;
  return { current: known, raiseTo: isNewest ? undefined : next, old };
}

function buildRevision(set: DaemonSet, revision: number): ControllerRevision {
  const data = templateData(set.spec?.template);
  const hash = revisionHash(dataText(data), set.status?.collisionCount ?? 0);
  const { annotations } = set.metadata;
  return {
    apiVersion: 'apps/v1',
    kind: 'ControllerRevision',
    metadata: {
      name: `${nameOf(set)}-${hash}`,
      namespace: namespaceOf(set),
      labels: { ...set.spec?.template.metadata?.labels, [HASH_LABEL]: hash },
      ...(annotations ? { annotations } : {}),
      ownerReferences: [controllerReference(set)],
    },
    data,
    revision,
  };
}

export function hashOf(revision: ControllerRevision): string {
  return revision.metadata.labels?.[HASH_LABEL] ?? nameOf(revision);
}

/** The unused revisions beyond the history limit, oldest first. */
export function outdatedRevisions(
  { spec }: DaemonSet,
  { old }: DaemonRevisions,
  pods: readonly Pod[],
): readonly ControllerRevision[] {
  const live = new Set(pods.map(({ metadata }) => metadata.labels?.[HASH_LABEL]));
  const tooMany = Math.max(old.length - (spec?.revisionHistoryLimit ?? 10), 0);
  return old.filter((revision) => !live.has(hashOf(revision))).slice(0, tooMany);
}
