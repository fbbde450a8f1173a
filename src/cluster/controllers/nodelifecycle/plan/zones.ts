// The eviction rate per zone. When many nodes are unresponsive at once, a network partition is more
// likely than that they all failed.
import type { Node } from '../../../../core/api/generated/types.ts';

export type ZoneState = 'Initial' | 'Normal' | 'PartialDisruption' | 'FullDisruption';

/** Status of Ready of each node of a zone; undefined: never reported. */
export type ZoneNodes = readonly (string | undefined)[];

/** How many nodes per second get a NoExecute taint; fewer in a large, partially disrupted zone. */
const RATE_PER_SECOND = 0.1;
const SECONDARY_RATE_PER_SECOND = 0.01;
/** In a partially disrupted zone of at most this many nodes, evictions stop. */
const LARGE_ZONE_NODES = 50;
const UNHEALTHY_SHARE = 0.55;
/** Up to this many unready nodes do not count as a partial disruption. */
const LOST_NODES_MIN = 2;

const EXCLUDED = 'node.kubernetes.io/exclude-disruption';

/** True when the node does not count in its zone. */
export function isExcludedFromDisruption({ metadata }: Node): boolean {
  return metadata.labels?.[EXCLUDED] !== undefined;
}

/** A key for region and zone. Empty if the node has no zone. */
export function zoneOf({ metadata }: Node): string {
  const { labels = {} } = metadata;
  const find = (name: string, oldName: string) => labels[oldName] ?? labels[name] ?? '';
  const zone = find('topology.kubernetes.io/zone', 'failure-domain.beta.kubernetes.io/zone');
  const region = find('topology.kubernetes.io/region', 'failure-domain.beta.kubernetes.io/region');
  return zone === '' && region === '' ? '' : `${region}:\0:${zone}`;
}

/** The rate at which the nodes of a new zone may be tainted. */
export const INITIAL_RATE_PER_SECOND = RATE_PER_SECOND;

/** State of a zone by its nodes. */
export function zoneState(nodes: ZoneNodes): ZoneState {
  const lost = nodes.filter((ready) => ready !== 'True').length;
  if (lost > 0 && lost === nodes.length) return 'FullDisruption';
  const isPartial = lost > LOST_NODES_MIN && lost / nodes.length >= UNHEALTHY_SHARE;
  return isPartial ? 'PartialDisruption' : 'Normal';
}

export interface DisruptionPlan {
  /**
   * `enter`: no node is ready, which may be a fault of the network, so all NoExecute taints are
   * removed. `leave`: a node is ready again, and all nodes get a new grace period.
   */
  readonly turn: 'enter' | 'leave' | undefined;
  readonly states: ReadonlyMap<string, ZoneState>;
  /** The new tainting rate of each zone, in nodes per second. A rate of 0 stops tainting. */
  readonly rates: ReadonlyMap<string, number>;
}

/** Plans the eviction rates from the previous and current states of all zones. */
export function planDisruption(
  previous: ReadonlyMap<string, ZoneState>,
  zones: ReadonlyMap<string, ZoneNodes>,
): DisruptionPlan {
  const states = new Map([...zones].map(([zone, nodes]) => [zone, zoneState(nodes)]));
  const isFull = [...states.values()].every((state) => state === 'FullDisruption');
  const wasFull = [...zones.keys()].every((zone) => previous.get(zone) === 'FullDisruption');
  const rate = (zone: string) =>
    isFull ? 0 : rateOf(states.get(zone), zones.get(zone)?.length ?? 0);
  if (isFull && wasFull) return { turn: undefined, states, rates: new Map() };
  const changed = [...zones.keys()].filter(
    (zone) => isFull || wasFull || states.get(zone) !== previous.get(zone),
  );
  const rates = new Map(changed.map((zone) => [zone, rate(zone)]));
  return { turn: isFull ? 'enter' : wasFull ? 'leave' : undefined, states, rates };
}

/**
 * The tainting rate of a zone. A fully disrupted zone gets the normal rate, because the ready nodes
 * of other zones show that the control plane's network works.
 */
function rateOf(state: ZoneState | undefined, size: number): number {
  if (state !== 'PartialDisruption') return RATE_PER_SECOND;
  return size > LARGE_ZONE_NODES ? SECONDARY_RATE_PER_SECOND : 0;
}
