// Turns object changes into reported events. Changes and ordering waits within a set are reported
// immediately, and other waits once they persist.
import type { Pod } from '../../core/api/generated/types.ts';
import {
  controllerOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import { ordinalSets, type AnySet } from '../../core/api/ordinal/any-set.ts';
import * as others from '../../core/api/other-resources.ts';
import * as core from '../../core/api/resources.ts';
import type { Clock } from '../../core/base/clock.ts';
import type { Random } from '../../core/base/random.ts';
import type { Client } from '../../core/client/client.ts';
import { withSetDefaults } from '../../statefulset/controller/plan/observed-set.ts';
import { FollowedObjects } from './followed-objects.ts';
import type { ClusterEvent } from './plan/events/cluster-event.ts';
import { newCrashes, describeChange } from './plan/events/describe-change.ts';
import { describeNextMember, describeWaits } from './plan/events/describe-waits.ts';
import { logKey, type ClusterFacts } from './plan/facts.ts';
import { readClaimUsage } from './read-claim-usage.ts';
import { readLog } from './read-logs.ts';
import { explainAll } from './why.ts';

/** The watched resources, keyed by their fields in `ClusterFacts`. */
const FOLLOWED = {
  pods: core.pods,
  claims: core.persistentVolumeClaims,
  revisions: core.controllerRevisions,
  events: core.events,
  services: core.services,
  deployments: core.deployments,
  nodes: core.nodes,
  storageClasses: core.storageClasses,
  budgets: core.podDisruptionBudgets,
  quotas: others.resourceQuotas,
  daemonSets: others.daemonSets,
  jobs: others.jobs,
  cronJobs: others.cronJobs,
  ingresses: others.ingresses,
  ingressClasses: others.ingressClasses,
  networkPolicies: others.networkPolicies,
  autoscalers: others.horizontalPodAutoscalers,
} as const;

/** Above this pod count, ordering waits are evaluated periodically instead of on each change. */
const PODS_AT_ONCE_MAX = 500;
/** The most logs that are read at a time. Further crashes are reported without their last lines. */
const LOGS_MAX = 10;
/**
 * Watches of different kinds lag each other, so a problem is reported only after this many polls.
 */
const POLLS_TO_REPORT = 2;
/** A problem that returns within this many polls counts as the same problem. */
const POLLS_TO_FORGET = 3;
/** The number of polls between measurements of volume usage. */
const POLLS_TO_MEASURE = 15;

interface EventReporterOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly random: Random;
  readonly namespace?: string;
  readonly server: Pick<ClusterFacts, 'options'>;
  readonly tell: (clusterEvent: ClusterEvent, atMs: number) => void;
}

export class EventReporter {
  readonly #options: EventReporterOptions;
  readonly #objects: FollowedObjects;
  /** Keeps the order while logs are read. */
  #telling = Promise.resolve();
  #logsAsked = 0;
  #isStarted = false;
  #looks = 0;
  #fills: ClusterFacts['fills'];
  /** The reported ordering waits, by the UID of the set. */
  readonly #turns = new Map<string, ReadonlyMap<string, ClusterEvent>>();
  readonly #waits = new Map<string, { seen: number; lastLook: number }>();

  constructor(options: EventReporterOptions) {
    const { client, clock, random, namespace } = options;
    this.#options = options;
    const changed = this.#changed.bind(this);
    this.#objects = new FollowedObjects({ client, clock, random, namespace, changed });
  }

  /** Resolves with the resources that the user may not read. */
  async start(): Promise<string[]> {
    const unread = await this.#objects.start([
      ...Object.values(FOLLOWED),
      core.statefulSets,
      ordinalSets,
    ]);
    this.#isStarted = true;
    // A lack of permission for OrdinalSets is not reported, because most clusters do not have that
    // resource.
    return unread.filter((name) => name !== ordinalSets.resource);
  }

  reconnect(): Promise<void> {
    return this.#objects.reconnect();
  }

  async stop(): Promise<void> {
    await this.#objects.stop();
    await this.#telling;
  }

  say(...clusterEvents: readonly ClusterEvent[]): void {
    if (clusterEvents.length > 0) this.#sayLater(Promise.resolve(clusterEvents));
  }

  /** Reports the waits that have begun since the previous polls. */
  look(): void {
    const facts = this.#facts();
    if (this.#looks++ % POLLS_TO_MEASURE === 0) {
      void readClaimUsage(this.#options.client, facts.pods).then((fills) => (this.#fills = fills));
    }
    this.#reportTurns(facts.sets ?? []);
    for (const [key, clusterEvent] of explainAll(facts).flatMap((explanation) => [
      ...describeWaits(explanation),
    ])) {
      // A problem found by the first poll is reported at once, because no cache lags behind another
      // yet.
      const unseen = { seen: this.#looks === 1 ? POLLS_TO_REPORT - 1 : 0, lastLook: 0 };
      const { seen, lastLook } = this.#waits.get(key) ?? unseen;
      const counts = seen >= POLLS_TO_REPORT || lastLook === this.#looks - 1;
      const now = counts ? seen + 1 : 1;
      this.#waits.set(key, { seen: now, lastLook: this.#looks });
      if (now === POLLS_TO_REPORT) this.say(clusterEvent);
    }
    for (const [key, { lastLook }] of this.#waits) {
      if (this.#looks - lastLook >= POLLS_TO_FORGET) this.#waits.delete(key);
    }
  }

  #changed(before: KubernetesObject | undefined, after: KubernetesObject | undefined): void {
    const object = after ?? before;
    if (!this.#isStarted || !object || object.kind === 'Event') return;
    const crashes =
      after?.kind === 'Pod' ? newCrashes(before as Pod | undefined, after as Pod) : [];
    if (crashes.length === 0 || this.#logsAsked >= LOGS_MAX) {
      this.say(...describeChange(before, after, this.#ownerFacts()));
    } else {
      this.#sayLater(this.#tellCrash(before as Pod | undefined, after as Pod));
    }
    if (!after) this.#turns.delete(uidOf(object));
    const uid = controllerOf(object)?.uid;
    const sets = this.#sets().filter((set) => [uid, uidOf(object)].includes(uidOf(set)));
    if (this.#objects.count(core.pods) <= PODS_AT_ONCE_MAX) this.#reportTurns(sets);
  }

  async #tellCrash(before: Pod | undefined, pod: Pod): Promise<ClusterEvent[]> {
    this.#logsAsked++;
    const logs = newCrashes(before, pod).map(async ({ name: container, state }) => {
      const read = (previous: boolean) =>
        readLog(this.#options.client, { pod, container, previous });
      // Fall back to the previous log, because the container may have restarted since the kubelet
      // reported this status.
      const text = (await read(state?.terminated === undefined)) || (await read(true));
      return [logKey(pod, container), text] as const;
    });
    const read = new Map(await Promise.all(logs));
    this.#logsAsked--;
    const events = this.#objects.list(core.events);
    return describeChange(before, pod, { ...this.#ownerFacts(), events, logs: read });
  }

  #reportTurns(sets: readonly AnySet[]): void {
    if (sets.length === 0) return;
    const all = this.#objects.list(core.pods) ?? [];
    const facts = {
      ...this.#ownerFacts(),
      revisions: this.#objects.list(core.controllerRevisions),
    };
    for (const set of sets) {
      const isNear = (object: KubernetesObject) => namespaceOf(object) === namespaceOf(set);
      const near = { pods: all.filter(isNear), revisions: facts.revisions?.filter(isNear) };
      const turns = describeNextMember(set, { ...facts, ...near });
      const known = this.#turns.get(uidOf(set));
      this.#turns.set(uidOf(set), turns);
      this.say(...[...turns].filter(([key]) => !known?.has(key)).map(([, turn]) => turn));
    }
  }

  #sayLater(clusterEvents: Promise<readonly ClusterEvent[]>): void {
    const { clock, tell } = this.#options;
    const atMs = clock.now();
    this.#telling = this.#telling.then(async () => {
      for (const clusterEvent of await clusterEvents) tell(clusterEvent, atMs);
    });
  }

  #sets(): AnySet[] {
    const ordinal = this.#objects.list(ordinalSets)?.map(withSetDefaults) ?? [];
    return [...(this.#objects.list(core.statefulSets) ?? []), ...ordinal];
  }

  /**
   * The minimal facts for finding an object's owner. Their cost does not grow with the pod count.
   */
  #ownerFacts(): ClusterFacts {
    const { clock, server } = this.#options;
    const jobs = this.#objects.list(others.jobs);
    return { ...server, nowMs: clock.now(), pods: [], sets: this.#sets(), jobs };
  }

  #facts(): ClusterFacts {
    const lists = Object.entries(FOLLOWED).map(([name, resource]) => [
      name,
      this.#objects.list<KubernetesObject>(resource),
    ]);
    return { ...this.#ownerFacts(), ...Object.fromEntries(lists), fills: this.#fills };
  }
}
