// Where a hook may run: in which pods (OS-327), and in which of their containers (OS-325).
import type { Pod, PodTemplateSpec } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { SetHook } from '../../../../core/api/ordinal/any-set.ts';
import { memberTemplate } from '../../../../core/api/ordinal/overrides.ts';
import { ordinalOf, revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { podNamePrefix } from '../../../../core/workload/plan/pod-template.ts';
import { templateAtRevision } from '../../../../core/workload/plan/revision-data.ts';
import type { Snapshot } from '../snapshot.ts';

type Source = Pick<Snapshot, 'set'> & Partial<Pick<Snapshot, 'revisions'>>;

/**
 * True if the set created this pod, and false if it only adopted it. This cannot be forged through
 * the set: a user who may write a set chooses its name, selector and revisions, but cannot change
 * another pod's `generateName` or revision label.
 */
export function isBuiltBySet({ set, revisions }: Source, pod: Pod): boolean {
  const revision = revisionOf(pod);
  const isKnown = revisions?.known?.some((other) => nameOf(other) === revision);
  const isNamed = pod.metadata.generateName === podNamePrefix(nameOf(set));
  return isNamed && (isKnown ?? revision !== '');
}

/**
 * Fills in the hook's default container, which is the first one in the template. The order in the
 * pod is ignored, because admission or an override may have put a sidecar first.
 */
export function withDefaultHookContainer(
  { set, revisions }: Source,
  pod: Pod,
  hook: SetHook,
): SetHook {
  if (hook.container !== undefined) return hook;
  const built = revisions?.known?.find((revision) => nameOf(revision) === revisionOf(pod));
  const template = built ? templateAtRevision(set, built) : (set.spec?.template ?? {});
  const present = namesIn(pod);
  const candidates = [template, memberTemplate(set, ordinalOf(pod), template)].flatMap(namesIn);
  const container = candidates.find((name) => present.includes(name)) ?? present[0];
  return container === undefined ? hook : { ...hook, container };
}

const namesIn = ({ spec }: PodTemplateSpec | Pod) =>
  (spec?.containers ?? []).map(({ name }) => name);
