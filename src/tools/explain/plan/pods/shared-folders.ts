// Shows the warning of the embedded cluster that volumes of different nodes are one folder.
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { Deployment, Event, Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { matches, selectorFromObject } from '../../../../core/api/meta/labels.ts';
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { VOLUME_FOLDER_SHARED } from '../../../../core/api/storage/shared-folder.ts';
import { indexedBy } from '../../../../core/base/pure/memoize.ts';
import { eventTime, newestWarning, type ClusterFacts } from '../facts.ts';

const withReason = indexedBy(({ reason = '' }: Event) => reason);

export function warningsOfSharedFolders(object: KubernetesObject, facts: ClusterFacts): string[] {
  const events = withReason(facts.events, VOLUME_FOLDER_SHARED);
  if (events.length === 0) return [];
  return podsBehind(object, facts).flatMap((pod) => {
    const event = newestWarning({ ...facts, events }, pod);
    return event && !hasMountedAgain(pod, event) ? (event.message ?? '') : [];
  });
}

function podsBehind(object: KubernetesObject, facts: ClusterFacts): readonly Pod[] {
  if (object.kind === 'Pod') return [object];
  if (object.kind === 'PersistentVolumeClaim')
    return facts.pods.filter((pod) => claimNames(pod).includes(nameOf(object)));
  const { template, selector } = (object as Deployment).spec ?? {};
  if (!template) return [];
  return facts.pods.filter(({ metadata }) =>
    matches(selectorFromObject(selector), metadata.labels),
  );
}

/** New `extraMounts` need a restart of the cluster, which the pod and its events outlive. */
function hasMountedAgain({ status }: Pod, event: Event): boolean {
  const sandbox = findCondition(status?.conditions, 'PodReadyToStartContainers');
  return (status?.containerStatuses ?? []).some(({ lastState }) => {
    const stoppedAt = lastState?.terminated?.finishedAt ?? '';
    return eventTime(event) < stoppedAt && stoppedAt <= (sandbox?.lastTransitionTime ?? '');
  });
}
