// Follows who leads an application while its members are copied one after the other. Copies from
// before and after a change of the leader belong to different histories: after a restore, the older
// ones elect a leader of their own, and the database may not notice that the newer ones differ.
import type { Pod } from '../../api/generated/types.ts';
import { isControlledBy, nameOf, namespaceOf } from '../../api/meta/object.ts';
import { ignoring, isForbidden } from '../../api/meta/status-error.ts';
import type { AnySet } from '../../api/ordinal/any-set.ts';
import { services } from '../../api/resources.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import { listAll } from '../../client/list-all.ts';
import { listPods } from '../objects/list-pods.ts';
import { findLeaders, termOf } from './find-leaders.ts';

/** A leader that moves away and back during one long copy is away for longer than this. */
const LOOK_EVERY_MS = 2000;

/** The copies so far are of no use. */
export class LeaderChanged extends Error {}

export interface Leadership {
  /** The names of the pods that led at the start. */
  readonly leaders: readonly string[];
  /** Throws LeaderChanged if another has led since. False while one of them does not lead. */
  isUnchanged(pods?: readonly Pod[]): Promise<boolean>;
  /** Stops following. Once the backup has stopped a leader, a change is expected. */
  end(): void;
}

export async function followLeadership(
  client: Client,
  sets: readonly AnySet[],
): Promise<Leadership> {
  const namespace = namespaceOf(sets[0] ?? {});
  const read = async (known?: readonly Pod[]) => {
    const pods = known ?? (await listPods(client, namespace));
    const members = sets.flatMap((set) =>
      pods.filter((pod) => isControlledBy(pod, set)).map((pod) => ({ set, pod })),
    );
    const list = await listAll(client.resource(services), { namespace }).catch(
      ignoring(isForbidden),
    );
    return findLeaders(members, list?.items ?? []);
  };
  const first = sets.length > 0 ? await read() : [];
  const terms = new Set(first.map(termOf));
  const isKnown = first.length > 0 || sets.some(({ spec }) => spec?.leader?.selector);
  const ended = new AbortController();
  let successor: string | undefined;
  const isUnchanged = async (pods?: readonly Pod[]) => {
    if (ended.signal.aborted) return true;
    const now = await read(pods);
    successor ??= now.find((pod) => !terms.has(termOf(pod)))?.metadata.name;
    if (successor !== undefined) throw new LeaderChanged(`${successor} has become the leader`);
    return now.length === terms.size;
  };
  const follow = async () => {
    while (!ended.signal.aborted) {
      await sleep(systemClock, LOOK_EVERY_MS, ended.signal);
      // The next check of the backup itself reports what this one has found.
      await isUnchanged().catch(() => {});
    }
  };
  if (isKnown) void follow();
  else ended.abort();
  return { leaders: first.map(nameOf), isUnchanged, end: () => ended.abort() };
}
