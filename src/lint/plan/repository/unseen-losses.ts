// Decides whether a change may delete the data of an application that cannot be rendered.
import { nameOf, type KubernetesObject } from '../../../api/meta/object.ts';
import type { Pair } from './pairs.ts';
import { Removals } from './removals.ts';
import type { RenderedApplication, Revisions } from './rendered-application.ts';

/** Returns the answer for the `id` of an application. */
export function unseenLosses({ previous = [], current }: Revisions): (id: string) => boolean {
  const byId = (list: readonly RenderedApplication[]) =>
    new Map(list.map((one) => [one.id, { ...one, objects: [...one.objects, claimOf(one)] }]));
  const [olds, news] = [byId(previous), byId(current)];
  const pairs = new Map<string, Pair>();
  for (const [id, application] of [...olds, ...news]) {
    pairs.set(id, { application, old: olds.get(id), next: news.get(id), isChanged: true });
  }
  const removals = new Removals([...pairs.values()]);
  return (id) => {
    const pair = pairs.get(id);
    if (!pair?.old) return false;
    const { old, next } = pair;
    if (removals.of(pair).some(({ object }) => nameOf(object) === id)) return true;
    // Its Applications get their finalizers from the controller, so the set itself shows none.
    const isSet = old.declaration?.kind === 'ApplicationSet';
    if (!next) return isSet;
    const targets = new Set(next.targets?.());
    // Nothing shows what a parent without objects does to the child that leaves it.
    const isUnknown = isSet || olds.get(old.parent ?? '')?.failure !== undefined;
    return (
      (old.isBroken ?? next.isBroken ?? false) ||
      (isUnknown && old.parent !== next.parent) ||
      (old.targets?.() ?? []).some((target) => !targets.has(target))
    );
  };
}

/** It stands for what the application may have, and has no mark against deletion. */
const claimOf = ({ id }: RenderedApplication) =>
  ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: id, namespace: 'unknown' },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  }) as KubernetesObject;
