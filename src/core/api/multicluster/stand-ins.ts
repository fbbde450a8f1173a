// The addresses of pods in linked clusters. If the pod networks overlap, they get NAT addresses
// (stand-ins): 10.244.1.7 behind link number 3 is 242.3.1.7.

/** The range of the NAT addresses. It is reserved, so it cannot shadow a real address. */
export const NAT_NETWORK = '242.0.0.0/8';
export const LINK_NUMBER_MAX = 254;

/** The pod network behind a link. */
export interface LinkedPodNetworkMapping {
  /** The network in the linked cluster. */
  readonly network: string;
  /**
   * The network under which this cluster reaches those pods: `network` itself, or its NAT range.
   */
  readonly knownAs: string;
}

/**
 * Decides which linked pod networks need NAT addresses: those equal to our `own` network or to that
 * of a link with a lower number. `networks` is keyed by link number.
 */
export function assignLinkedPodNetworks(
  own: string,
  networks: ReadonlyMap<number, string>,
): Map<number, LinkedPodNetworkMapping> {
  const taken = new Set([own]);
  const placed = new Map<number, LinkedPodNetworkMapping>();
  for (const [number, network] of [...networks].toSorted(([one], [other]) => one - other)) {
    placed.set(number, { network, knownAs: taken.has(network) ? `242.${number}.0.0/16` : network });
    taken.add(network);
  }
  return placed;
}
