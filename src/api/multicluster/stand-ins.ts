// All our clusters have their pods in 10.244.0.0/16, so each knows those of another by stand-ins:
// 10.244.1.7 behind link number 3 is 242.3.1.7. There is nothing to allocate or to remember.

/** Reserved numbers, which no network has: they hide nothing from pods. */
export const STAND_IN_NETWORK = '242.0.0.0/8';
export const LINK_NUMBER_MAX = 254;

export const standInNetwork = (linkNumber: number): string => `242.${linkNumber}.0.0/16`;

/** Undefined for an address that is not in the network of pods. */
export function standInOf(address: string, linkNumber: number): string | undefined {
  const host = /^10\.244\.(\d{1,3}\.\d{1,3})$/.exec(address)?.[1];
  return host === undefined ? undefined : `242.${linkNumber}.${host}`;
}

/** Whom an address stands in for, if anybody. */
export function behindStandIn(
  standIn: string,
): { readonly linkNumber: number; readonly address: string } | undefined {
  const [, number, host] = /^242\.(\d{1,3})\.(\d{1,3}\.\d{1,3})$/.exec(standIn) ?? [];
  return host === undefined ? undefined : { linkNumber: Number(number), address: `10.244.${host}` };
}
