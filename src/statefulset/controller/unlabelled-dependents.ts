// Finds the pods and revisions of a set that lack the label by which the caches select them (see
// cache-scope.ts), and labels them. Otherwise a running member would count as missing.
import type { ControllerRevision, Pod } from '../../core/api/generated/types.ts';
import { matches } from '../../core/api/meta/labels.ts';
import {
  controllerOf,
  isTerminating,
  keyOf,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import {
  ignoring,
  isAlreadyExists,
  isNotFound,
  type StatusError,
} from '../../core/api/meta/status-error.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { desiredOrdinals, podNameOf } from '../../core/api/ordinal/members.ts';
import { listedOrdinals, MEMBERS_MAX } from '../../core/api/ordinal/ordinal-ranges.ts';
import { parsePodName, revisionOf } from '../../core/api/ordinal/pod-identity.ts';
import type { Client } from '../../core/client/client.ts';
import { TransientError } from '../../core/client/controller-context.ts';
import type { Informer } from '../../core/client/informer.ts';
import { ownerOf } from '../../core/workload/dependents.ts';
import { parsedSelector } from '../../core/workload/plan/selector.ts';
import { REVISION_HASH_LABEL } from './cache-scope.ts';
import { identityLabels } from './plan/identity.ts';
import type { SetCaches } from './set-caches.ts';

/** The names under which a set may have objects that its caches lack. */
interface Suspects {
  readonly pods: Set<string>;
  readonly revisions: Set<string>;
  /** False until the set's status has been compared with the caches. */
  isCompared: boolean;
}

interface Search<T extends KubernetesObject> {
  readonly informer: Informer<T>;
  readonly names: Set<string>;
  readonly labelsOf: (name: string) => Record<string, string>;
}

const podLabels = (name: string) => identityLabels(name, parsePodName(name).ordinal);
const revisionLabels = (name: string) => ({
  [REVISION_HASH_LABEL]: name.slice(name.lastIndexOf('-') + 1),
});

export class UnlabelledDependents {
  readonly #client: Client;
  readonly #caches: SetCaches;
  readonly #suspects = new Map<string, Suspects>();

  constructor(client: Client, caches: SetCaches) {
    this.#client = client;
    this.#caches = caches;
  }

  /** A watch reports the loss of the label as a deletion. Returns the unsubscribe functions. */
  subscribe(): (() => void)[] {
    const { pods, revisions, sets } = this.#caches.informers;
    const suspect = (object: Pod | ControllerRevision, kind: 'pods' | 'revisions') => {
      const set = ownerOf(object, sets);
      // A pod is really deleted only after its grace period has been set to zero.
      if (!set || object.metadata.deletionGracePeriodSeconds === 0) return;
      this.#of(keyOf(set))[kind].add(nameOf(object));
    };
    return [
      pods.addEventHandler({ delete: (pod) => suspect(pod, 'pods') }),
      revisions.addEventHandler({ delete: (revision) => suspect(revision, 'revisions') }),
    ];
  }

  /** Notes the pods that a sync could not create because their names are taken. */
  noteFailure(key: string, error: unknown): void {
    if (error instanceof AggregateError)
      for (const other of error.errors) this.noteFailure(key, other);
    if (!isAlreadyExists(error)) return;
    const { kind, name } = (error as StatusError).status.details ?? {};
    if (kind === 'pods' && name) this.#of(key).pods.add(name);
  }

  /** Resolves if the caches lack nothing of the set. Otherwise it adds the labels, and throws. */
  async restore(set: AnySet): Promise<void> {
    const suspects = this.#of(keyOf(set));
    if (!suspects.isCompared) this.#compare(set, suspects);
    const { pods, revisions } = suspects;
    if (pods.size + revisions.size === 0) return;
    const { informers } = this.#caches;
    await this.#search(set, { informer: informers.pods, names: pods, labelsOf: podLabels });
    await this.#search(set, {
      informer: informers.revisions,
      names: revisions,
      labelsOf: revisionLabels,
    });
    const [awaited] = [...pods, ...revisions];
    if (awaited) throw new TransientError(`the cache does not have ${awaited} yet`);
  }

  forget(key: string): void {
    this.#suspects.delete(key);
  }

  #of(key: string): Suspects {
    const suspects = this.#suspects.get(key) ?? {
      pods: new Set(),
      revisions: new Set(),
      isCompared: false,
    };
    this.#suspects.set(key, suspects);
    return suspects;
  }

  /** Covers the labels that were lost before this process started. */
  #compare(set: AnySet, suspects: Suspects): void {
    suspects.isCompared = true;
    const pods = this.#caches.candidatePods(set).filter((pod) => controllerOf(pod));
    const { replicas = 0, currentRevision, updateRevision } = set.status ?? {};
    for (const name of [currentRevision, updateRevision, ...pods.map(revisionOf)])
      if (name) suspects.revisions.add(name);
    if (pods.length >= replicas) return;
    for (const ordinal of lastOrdinals(set)) suspects.pods.add(podNameOf(set, ordinal));
  }

  /** Leaves only those `names` whose objects belong to the set and have yet to reach the cache. */
  async #search<T extends KubernetesObject>(set: AnySet, search: Search<T>): Promise<void> {
    const { informer, names, labelsOf } = search;
    const api = this.#client.resource(informer.resource);
    const isAwaited = async (name: string) => {
      const place = { namespace: namespaceOf(set), name };
      if (informer.lister.get(place)) return false;
      const object = await api.get(place).catch(ignoring(isNotFound));
      if (!object || !isOwnOrAdoptable(set, object)) return false;
      const labels = labelsOf(name);
      const isLabelled = ({ metadata }: T) =>
        Object.keys(labels).every((key) => metadata.labels?.[key] !== undefined);
      if (isLabelled(object)) return true;
      const body = { metadata: { uid: uidOf(object), labels } };
      if (isLabelled(await api.patch(place, { type: 'merge', body }))) return true;
      const wanted = Object.keys(labels).join(' and ');
      throw new Error(`admission does not let ${informer.resource.kind} ${name} keep ${wanted}`);
    };
    await Promise.all(
      [...names].map(async (name) => {
        if (!(await isAwaited(name))) names.delete(name);
      }),
    );
  }
}

/** The ordinals that probably had pods when the status was written. The spec may be newer. */
function lastOrdinals(set: AnySet): number[] {
  const { spec, status } = set;
  const { count, ordinalAt } = desiredOrdinals({
    ...set,
    spec: spec && { ...spec, replicas: MEMBERS_MAX },
  });
  const length = Math.min(count, status?.replicas ?? 0);
  const first = Array.from({ length }, (_, index) => ordinalAt(index));
  return [...first, ...listedOrdinals(status?.startedMembers)];
}

function isOwnOrAdoptable(set: AnySet, object: KubernetesObject): boolean {
  const owner = controllerOf(object);
  if (owner) return owner.uid === uidOf(set);
  if (isTerminating(set) || isTerminating(object)) return false;
  const selector = parsedSelector(set.spec?.selector);
  return selector !== undefined && matches(selector, object.metadata.labels);
}
