// Records each workload's events since the dashboard started, worded as in `ordinal watch`.
import { namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { ClusterEvent } from '../../explain/plan/events/cluster-event.ts';
import { describeChange } from '../../explain/plan/events/describe-change.ts';
import { describeNextMember } from '../../explain/plan/events/describe-waits.ts';
import type { ClusterEventView, Ref } from '../protocol.ts';
import type { ClusterCache } from './cluster-cache.ts';
import type { Change } from './watched-kind.ts';
import {
  asSet,
  findWorkload,
  OWNER_KINDS,
  refKey,
  setsIn,
  workloadRefOf,
  type NonApiFacts,
} from './workloads.ts';

const SENTENCES_MAX = 100;
/**
 * The maximum number of workloads with a history. It bounds the memory, because new Jobs keep
 * appearing.
 */
const WORKLOADS_MAX = 2000;
/**
 * The largest set for which ordering waits are recorded. They need a run of the planner at each
 * change, which takes too long for a larger set.
 */
const TURNS_MEMBERS_MAX = 50;

interface WorkloadHistory {
  readonly sentences: ClusterEventView[];
  turns: ReadonlyMap<string, ClusterEvent>;
}

export class EventHistory {
  readonly #stories = new Map<string, WorkloadHistory>();
  readonly #cache: ClusterCache;
  readonly #circumstances: () => NonApiFacts;

  constructor(cache: ClusterCache, circumstances: () => NonApiFacts) {
    this.#cache = cache;
    this.#circumstances = circumstances;
    for (const kind of [...OWNER_KINDS, 'Pod', 'PersistentVolumeClaim']) {
      cache.kindOf(kind)?.listen((change) => {
        if (!cache.hasSynced) return;
        try {
          this.#tell(change);
        } catch {
          // A malformed object must not break the watch. Its row reports the problem.
        }
      });
    }
  }

  /** A workload's events, oldest first. */
  of(ref: Ref): readonly ClusterEventView[] {
    return this.#stories.get(refKey(ref))?.sentences ?? [];
  }

  #tell({ object, before, isGone }: Change<KubernetesObject>): void {
    const cache = this.#cache;
    const circumstances = this.#circumstances();
    const namespace = namespaceOf(object);
    const sets = object.kind === 'PersistentVolumeClaim' ? setsIn(cache, namespace) : [];
    const facts = { ...circumstances, ...cache.server, pods: [], sets };
    const told = describeChange(before, isGone ? undefined : object, facts);
    for (const clusterEvent of told) this.#note(clusterEvent, circumstances.nowMs);
    const ref = workloadRefOf(cache, object);
    const owner = cache.find(ref);
    const set = owner && asSet(owner);
    const size = Math.max(set?.spec?.replicas ?? 1, set?.status?.replicas ?? 0);
    const workload = set && size <= TURNS_MEMBERS_MAX && findWorkload(cache, ref, circumstances);
    if (!workload) return;
    const story = this.#story(refKey(ref));
    const turns = describeNextMember(set, workload.facts);
    for (const [key, turn] of turns)
      if (!story.turns.has(key)) this.#note(turn, circumstances.nowMs);
    story.turns = turns;
  }

  #note({ object, owners, namespace, message, isTrouble }: ClusterEvent, atMs: number): void {
    const [kind = '', name = ''] = (owners[0] ?? object).split('/');
    const { sentences } = this.#story(refKey({ kind, namespace, name }));
    if (sentences.push({ atMs, message, isTrouble }) > SENTENCES_MAX) sentences.shift();
  }

  /** Gets a workload's record. The least recently active record is evicted first. */
  #story(key: string): WorkloadHistory {
    const story = this.#stories.get(key) ?? { sentences: [], turns: new Map() };
    this.#stories.delete(key);
    this.#stories.set(key, story);
    if (this.#stories.size > WORKLOADS_MAX)
      this.#stories.delete(this.#stories.keys().next().value ?? '');
    return story;
  }
}
