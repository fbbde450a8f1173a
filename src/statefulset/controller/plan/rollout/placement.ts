// Compares what the scheduler reads in a pod's template and in the update revision (OS-341).
import { aggregateResources } from '../../../../core/api/core/pod/pod-resources.ts';
import type { Container, Pod, PodTemplateSpec } from '../../../../core/api/generated/types.ts';
import { semanticEqual } from '../../../../core/api/meta/json-equal.ts';
import { compareQuantities, parseQuantity } from '../../../../core/api/meta/quantity.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { memberTemplate } from '../../../../core/api/ordinal/overrides.ts';
import { ordinalOf, revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { memoized } from '../../../../core/base/pure/memoize.ts';
import { templateAtRevision } from '../../../../core/workload/plan/revision-data.ts';
import { matchesOverridesAndVolumes } from '../new-pod.ts';
import type { Snapshot } from '../snapshot.ts';
import { revisionNamed } from './history.ts';

/** Undefined if the pod's revision is gone. `builtFor` has the overrides that the pod got. */
function templatesOf(snapshot: Snapshot, pod: Pod, builtFor = snapshot.set) {
  const { set, revisions } = snapshot;
  const revision = revisionNamed(snapshot, revisionOf(pod));
  if (!revision) return undefined;
  return {
    before: memberTemplate(builtFor, ordinalOf(pod), templateAtRevision(set, revision)),
    after: memberTemplate(set, ordinalOf(pod), templateAtRevision(set, revisions.update)),
  };
}

/** True if the update changes the node selector, the affinity, the tolerations or the spread. */
export function changesPlacement(snapshot: Snapshot, pod: Pod): boolean {
  const placementOf = ({ spec }: PodTemplateSpec) => {
    const { nodeSelector, affinity, tolerations, topologySpreadConstraints } = spec ?? {};
    return { nodeSelector, affinity, tolerations, topologySpreadConstraints };
  };
  const templates = templatesOf(snapshot, pod);
  return !!templates && !semanticEqual(placementOf(templates.before), placementOf(templates.after));
}

const withoutOverrides = memoized((set: AnySet): AnySet => ({
  ...set,
  spec: set.spec && { ...set.spec, overrides: undefined },
}));

/** False if the update changes nothing that the scheduler reads, or only raises requests. */
export function mayFitOtherNodes(snapshot: Snapshot, pod: Pod): boolean {
  // A pod has only a hash of its overrides, so any other earlier ones may have placed it elsewhere.
  const builtFor = [snapshot.set, withoutOverrides(snapshot.set)].find((set) =>
    matchesOverridesAndVolumes(set, pod, ordinalOf(pod)),
  );
  const templates = builtFor && templatesOf(snapshot, pod, builtFor);
  if (!templates) return true;
  const { before, after } = templates;
  const requested = requestsOf(after);
  const asksForLess = Object.entries(requestsOf(before)).some(
    ([name, amount]) =>
      compareQuantities(parseQuantity(requested[name] ?? 0), parseQuantity(amount)) < 0,
  );
  return asksForLess || !semanticEqual(constraintsOf(before), constraintsOf(after));
}

function requestsOf({ spec }: PodTemplateSpec) {
  const completed = ({ resources, ...container }: Container) => ({
    ...container,
    resources: { requests: { ...resources?.limits, ...resources?.requests } },
  });
  const containers = spec?.containers.map(completed) ?? [];
  const initContainers = spec?.initContainers?.map(completed) ?? [];
  return aggregateResources({ containers, initContainers }, 'requests');
}

/** Leaves out the fields that are known not to matter, so that an unknown one counts. */
function constraintsOf({ metadata, spec }: PodTemplateSpec): object {
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
  return {
    ...spec,
    labels: metadata?.labels,
    initContainers: undefined,
    containers: containers
      .flatMap(({ ports = [] }) => ports)
      .filter(({ hostPort }) => hostPort || spec?.hostNetwork),
    volumes: spec?.volumes?.filter(
      (volume) =>
        !(
          volume.configMap ??
          volume.secret ??
          volume.projected ??
          volume.downwardAPI ??
          volume.emptyDir
        ),
    ),
    imagePullSecrets: undefined,
    securityContext: undefined,
    terminationGracePeriodSeconds: undefined,
  };
}
