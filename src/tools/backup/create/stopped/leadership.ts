// Follows who leads an application while its members are copied one after the other. Copies from
// before and after a change of the leader belong to different histories: after a restore, the older
// ones elect a leader of their own, and the database may not notice that the newer ones differ.
import type { Pod, Service } from '../../../../core/api/generated/types.ts';
import {
  isControlledBy,
  isTerminating,
  nameOf,
  namespaceOf,
  uidOf,
} from '../../../../core/api/meta/object.ts';
import { ignoring, isForbidden } from '../../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { pods as podResource, services } from '../../../../core/api/resources.ts';
import { sleep, systemClock } from '../../../../core/base/clock.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listAll } from '../../../../core/client/list-all.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import type { WatchEvent } from '../../../../core/client/transport.ts';
import { findLeaders, hasBecomeFollower, leadershipTermOf } from '../plan/find-leaders.ts';

/**
 * The polling interval. Polling is needed when a Service selects the leader, and when the user may
 * not watch pods.
 */
const POLL_MS = 2000;

/** The leader has changed during the backup, so the copies made so far are unusable. */
export class LeaderChanged extends Error {}

export interface Leadership {
  /** The names of the pods that led at the start. */
  readonly leaders: readonly string[];
  /**
   * Throws LeaderChanged if another pod has become leader since the start. Returns false while one
   * of `leaders` does not lead.
   */
  isUnchanged(pods?: readonly Pod[]): Promise<boolean>;
  /**
   * Call it when the backup has stopped a leader. Another member may now take over, but the old
   * leader must not become its follower.
   */
  expectSuccessor(): void;
  end(): void;
}

export async function followLeadership(
  client: Client,
  sets: readonly AnySet[],
): Promise<Leadership> {
  const namespace = namespaceOf(sets[0] ?? {});
  const leadersAmong = (pods: readonly Pod[], known: readonly Service[]) => {
    const members = sets.flatMap((set) =>
      pods.filter((pod) => isControlledBy(pod, set)).map((pod) => ({ set, pod })),
    );
    return findLeaders(members, known);
  };
  const read = async (pods: readonly Pod[]) => {
    const api = client.resource(services);
    const list = await listAll(api, { namespace }).catch(ignoring(isForbidden));
    return leadersAmong(pods, list?.items ?? []);
  };
  const api = client.resource(podResource);
  const start = sets.length > 0 ? await listAll(api, { namespace }) : undefined;
  const first = start ? await read(start.items) : [];
  const isKnown = first.length > 0 || sets.some(({ spec }) => spec?.leader?.selector);
  const terms = new Set(first.map(leadershipTermOf));
  let change: string | undefined;
  let isPolled = isKnown;
  const note = (leaders: readonly Pod[]) => {
    const successor = leaders.find((pod) => !terms.has(leadershipTermOf(pod)));
    if (successor) change ??= `${nameOf(successor)} has become the leader`;
  };
  const isUnchanged = async (pods?: readonly Pod[]) => {
    const now = isPolled ? await read(pods ?? (await listPods(client, namespace))) : first;
    if (isPolled) note(now);
    if (change !== undefined) throw new LeaderChanged(change);
    return now.length === terms.size;
  };
  const ended = new AbortController();
  if (start && isKnown) {
    const latest = new Map(start.items.map((pod) => [uidOf(pod), pod]));
    const isStopping = (leader: Pod) => isTerminating(latest.get(uidOf(leader)) ?? leader);
    const see = (pod: Pod, isGone: boolean) => {
      const leader = first.find((other) => uidOf(other) === uidOf(pod));
      if (isGone && !leader) latest.delete(uidOf(pod));
      else latest.set(uidOf(pod), pod);
      if (!first.some(isStopping)) note(leadersAmong([...latest.values()], []));
      else if (leader && hasBecomeFollower(leader, pod))
        change ??= `${nameOf(pod)} has followed another leader`;
    };
    const { resourceVersion } = start;
    // These background checks only record a change. The backup's next call of `isUnchanged` reports
    // it.
    const look = () => isUnchanged().catch(() => {});
    void followPods(client, { namespace, resourceVersion, see, look }, ended.signal);
  }
  return {
    leaders: first.map(nameOf),
    isUnchanged,
    expectSuccessor: () => void (isPolled = false),
    end: () => ended.abort(),
  };
}

interface Following {
  readonly namespace: string;
  readonly resourceVersion: string;
  /**
   * Receives each pod event from a watch. Polling would miss leadership that moves to another pod
   * and back.
   */
  readonly see: (pod: Pod, isGone: boolean) => void;
  readonly look: () => Promise<unknown>;
}

async function followPods(client: Client, following: Following, signal: AbortSignal) {
  const { namespace, see, look } = following;
  let { resourceVersion } = following;
  let isWatching = false;
  const event = ({ type, object }: WatchEvent) => {
    if (type === 'ERROR') return;
    const pod = object as unknown as Pod;
    resourceVersion = pod.metadata.resourceVersion ?? resourceVersion;
    see(pod, type === 'DELETED');
  };
  const end = () => void (isWatching = false);
  while (!signal.aborted) {
    if (!isWatching) {
      isWatching = true;
      await client
        .resource(podResource)
        .watch({ namespace, resourceVersion }, { event, end }, { signal })
        // If watching is forbidden, only polling continues. Schedules from earlier versions have
        // permission to list pods, but not to watch them.
        .catch((error: unknown) => void (isWatching = isForbidden(error)));
    }
    await sleep(systemClock, POLL_MS, signal);
    if (!signal.aborted) await look();
  }
}
