// Where a hook runs: in which container of a member (OS-325).
import type { Pod, PodTemplateSpec } from '../../../api/generated/types.ts';
import { nameOf } from '../../../api/meta/object.ts';
import type { SetHook } from '../../../api/ordinal/any-set.ts';
import { memberTemplate } from '../../../api/ordinal/overrides.ts';
import { ordinalOf, revisionOf } from './identity.ts';
import { templateAtRevision } from './revisions.ts';
import type { Snapshot } from './snapshot.ts';

type Source = Pick<Snapshot, 'set'> & Partial<Pick<Snapshot, 'revisions'>>;

/**
 * The hook with its container named. The pod's own order does not count, because admission may have
 * injected a sidecar as the first container, and so may an override.
 */
export function withContainer({ set, revisions }: Source, pod: Pod, hook: SetHook): SetHook {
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
