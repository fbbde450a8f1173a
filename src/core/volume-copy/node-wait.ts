// Decides how long a pod that cannot be scheduled is worth waiting for.
import type { Node } from '../api/generated/types.ts';
import { isConditionTrue } from '../api/meta/conditions.ts';
import { nameOf } from '../api/meta/object.ts';
import { ignoring, isForbidden, isNotFound } from '../api/meta/status-error.ts';
import { configMaps, nodes } from '../api/resources.ts';
import { monotonicMs, systemClock, type Clock } from '../base/clock.ts';
import { OrdinalError } from '../base/errors.ts';
import type { Client } from '../client/client.ts';
import { listAll } from '../client/list-all.ts';
import { OUTAGE_MS_MAX } from '../client/outage.ts';

/** No node takes the pod, and none is worth waiting for. */
export class Unschedulable extends OrdinalError {
  constructor(pod: string, reason: string, action?: string) {
    super('ORD_HELPER_POD', `${pod} cannot be scheduled: ${reason}`, { action });
  }
}

/** `come`: nodes may be added. `return`: a node is not ready, and may recover. */
type Outlook = 'come' | 'return' | 'none';

const isReady = ({ status }: Node) => isConditionTrue(status?.conditions, 'Ready');

const acceptsOrdinaryPods = (node: Node) =>
  isReady(node) &&
  !node.spec?.unschedulable &&
  !node.spec?.taints?.some(({ effect }) => effect !== 'PreferNoSchedule');

/**
 * Nodes may come if the cluster shows an autoscaler, if no node accepts ordinary pods, or if we may
 * not look. They do not help a pod that is tied to one node.
 */
async function nodeOutlook(client: Client, { node, reason }: Unscheduled): Promise<Outlook> {
  try {
    const { items } = await listAll(client.resource(nodes), {});
    if (!node && (!items.some(acceptsOrdinaryPods) || (await hasAutoscaler(client, items))))
      return 'come';
    const usable = items.filter((other) => !node || nameOf(other) === node);
    return usable.every(isReady) ? 'none' : 'return';
  } catch (error) {
    if (!isForbidden(error)) throw error;
    if (!node) return 'come';
    // The scheduler does not say which taint it means, and a node that is not ready has one.
    return reason.includes('untolerated taint') ? 'return' : 'none';
  }
}

/** Karpenter serves its API before it has created a node. */
async function hasAutoscaler(client: Client, all: readonly Node[]): Promise<boolean> {
  if (all.some(({ metadata }) => metadata.labels?.['karpenter.sh/nodepool'])) return true;
  const signs = await Promise.all([
    client.transport
      .request({ method: 'GET', path: '/apis/karpenter.sh' })
      .catch(ignoring(isNotFound)),
    client
      .resource(configMaps)
      .get({ namespace: 'kube-system', name: 'cluster-autoscaler-status' })
      .catch(ignoring(isNotFound)),
  ]);
  return signs.some(Boolean);
}

interface Unscheduled {
  /** The scheduler's message. */
  readonly reason: string;
  /** The only node on which the pod can run, if it has one. */
  readonly node?: string | undefined;
}

/** Follows one pod for as long as the scheduler finds no node for it. */
export class NodeWait {
  readonly #client: Client;
  readonly #patienceMs: number;
  readonly #clock: Clock;
  #sinceMs: number | undefined;
  #outlook: Outlook | undefined;

  /** `patienceMs` is how long the pod may be unschedulable in any cluster. */
  constructor(client: Client, patienceMs: number, clock = systemClock) {
    this.#client = client;
    this.#patienceMs = patienceMs;
    this.#clock = clock;
  }

  reset(): void {
    this.#sinceMs = this.#outlook = undefined;
  }

  /** Says whether to give up, or else what the user should know about the wait. */
  async judge(pod: Unscheduled): Promise<{ readonly isHopeless?: true; readonly news?: string }> {
    const nowMs = monotonicMs(this.#clock);
    this.#sinceMs ??= nowMs;
    const forMs = nowMs - this.#sinceMs;
    // Look at once, because the first node may have come by the end of our patience.
    this.#outlook ??= await nodeOutlook(this.#client, pod);
    if (forMs < this.#patienceMs) return {};
    if (this.#outlook === 'none') this.#outlook = await nodeOutlook(this.#client, pod);
    if (this.#outlook === 'come')
      return { news: `cannot be scheduled yet, and waits for a new node: ${pod.reason}` };
    if (this.#outlook === 'return' && forMs < OUTAGE_MS_MAX)
      return { news: `waits for a node that is not ready: ${pod.reason}` };
    return { isHopeless: true };
  }
}
