// Decides whether a change may delete the data of an application that cannot be rendered.
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { RenderedApplicationPair } from './pairs.ts';
import { Removals } from './removals.ts';
import type { RenderedApplication, ApplicationsByRevision } from './rendered-application.ts';

/**
 * Returns a function that tells, for an application's `id`, whether the change may delete its data.
 */
export function possibleLossFinder({
  previous = [],
  current,
}: ApplicationsByRevision): (id: string) => boolean {
  const byId = (list: readonly RenderedApplication[]) =>
    new Map(
      list.map((application) => [
        application.id,
        { ...application, objects: [...application.objects, claimOf(application)] },
      ]),
    );
  const olds = byId(previous);
  const news = byId(current);
  const pairs = new Map<string, RenderedApplicationPair>();
  for (const [id, application] of [...olds, ...news]) {
    pairs.set(id, { application, old: olds.get(id), next: news.get(id), isChanged: true });
  }
  const removals = new Removals([...pairs.values()]);
  return (id) => {
    const pair = pairs.get(id);
    if (!pair?.old) return false;
    const { old, next } = pair;
    if (removals.of(pair).some(({ object }) => nameOf(object) === id)) return true;
    // The ApplicationSet controller adds the finalizers to its Applications at run time, so the
    // rules cannot see that their objects would be deleted.
    const isSet = old.declaration?.kind === 'ApplicationSet';
    if (!next) return isSet;
    // The rules also cannot predict what an unrendered parent does to a child application that
    // moves to another parent.
    const isUnpredictable = isSet || olds.get(old.parent ?? '')?.failure !== undefined;
    if (isUnpredictable && old.parent !== next.parent) return true;
    return old.isBroken === true || next.isBroken === true || losesTarget(old, next);
  };
}

/**
 * Whether the new revision names a release, chart or namespace fewer times than the old one.
 * Occurrences are counted, because two sources may name the same release.
 */
function losesTarget(old: RenderedApplication, next: RenderedApplication): boolean {
  const before = old.targets?.() ?? [];
  const after = next.targets?.() ?? [];
  const count = (target: string, list: readonly string[]) =>
    list.filter((item) => item === target).length;
  return before.some((target) => count(target, after) < count(target, before));
}

/**
 * A placeholder PVC for the application's unknown data, without any protection against deletion.
 */
const claimOf = ({ id }: RenderedApplication) =>
  ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: id, namespace: 'unknown' },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  }) as KubernetesObject;
