// What has happened in the lesson's cluster, as `ordinal watch` tells it.
import type { Pod } from '../../core/api/generated/types.ts';
import { isTerminating, uidOf } from '../../core/api/meta/object.ts';
import { isReady } from '../../core/workload/plan/pod-state.ts';
import type { ClusterEvent } from '../explain/plan/events/cluster-event.ts';

/** Event reasons that are irrelevant to the lesson. */
const UNTOLD = ['Placed', 'Settled', 'Bound'];

export class LessonJournal {
  /** The events of the running experiment. */
  #told: ClusterEvent[] = [];
  #listener: ((clusterEvent: ClusterEvent) => void) | undefined;
  /** The last reported state of each existing pod, by UID. */
  readonly #pods = new Map<string, string>();

  note(clusterEvent: ClusterEvent): void {
    const { object, reason, uid = '' } = clusterEvent;
    if (object.startsWith('Pod/')) {
      if (reason === 'Gone') this.#pods.delete(uid);
      else if (['Made', 'Ready', 'Stopping'].includes(reason)) this.#pods.set(uid, reason);
    }
    if (!this.#listener || UNTOLD.includes(reason)) return;
    this.#told.push(clusterEvent);
    this.#listener(clusterEvent);
  }

  /** Clears the journal. Without a listener, no events are kept. */
  listen(listener: ((clusterEvent: ClusterEvent) => void) | undefined): void {
    this.#told = [];
    this.#listener = listener;
  }

  /** Whether the reported events, which lag slightly, reflect the current state of these pods. */
  hasCaughtUp(pods: readonly Pod[]): boolean {
    const isTold = (pod: Pod) => {
      const last = this.#pods.get(uidOf(pod));
      if (isTerminating(pod)) return last === 'Stopping';
      return isReady(pod) ? last === 'Ready' : last !== undefined;
    };
    return pods.length === this.#pods.size && pods.every(isTold);
  }

  /** The pod events whose reason is in `reasons`, in order: `db-2 Stopping`, `db-2 Gone`, … */
  sequence(reasons: readonly string[]): string[] {
    return this.#told
      .filter(({ object, reason }) => object.startsWith('Pod/') && reasons.includes(reason))
      .map(({ object, reason }) => `${object.slice('Pod/'.length)} ${reason}`);
  }
}
