// IPv4 addresses and networks as numbers.

export function isIpv4(address: string): boolean {
  return /^\d{1,3}(\.\d{1,3}){3}$/.test(address);
}

/** `network` is of the form `10.0.0.0/8`; an address of IPv6 is in none. */
export function inNetwork(address: string, network: string): boolean {
  if (!isIpv4(address)) return false;
  const [base = '', bits = '32'] = network.split('/');
  const size = 2 ** (32 - Number(bits));
  return Math.floor(toNumber(address) / size) === Math.floor(toNumber(base) / size);
}

function toNumber(address: string): number {
  return address.split('.').reduce((value, part) => value * 256 + Number(part), 0);
}
