// Under which addresses a cluster knows the pods of linked ones: their own, or where those mean
// something else here, stand-ins: 10.244.1.7 behind link number 3 is 242.3.1.7.

/** Reserved numbers, which no network has: they hide nothing from pods. */
export const STAND_IN_NETWORK = '242.0.0.0/8';
export const LINK_NUMBER_MAX = 254;

/** Of the pods behind a link. */
export interface LinkedPods {
  /** As their own cluster has it. */
  readonly network: string;
  /** The same, or that of their stand-ins. */
  readonly knownAs: string;
}

/** `networks` are by the numbers of the links; of two with the same, the lower one has it. */
export function placeLinkedPods(
  own: string,
  networks: ReadonlyMap<number, string>,
): Map<number, LinkedPods> {
  const taken = new Set([own]);
  const placed = new Map<number, LinkedPods>();
  for (const [number, network] of [...networks].toSorted(([one], [other]) => one - other)) {
    placed.set(number, { network, knownAs: taken.has(network) ? `242.${number}.0.0/16` : network });
    taken.add(network);
  }
  return placed;
}
