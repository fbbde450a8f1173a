// The host's current DNS resolvers, which change when it joins another network.
import type { Resolver } from '../../net/dns/forwarder.ts';
import { machineFile, RESOLV_CONF } from './machine-files.ts';

const DNS_PORT = 53;

/**
 * Returns the IPv4 resolvers. `known` is the launcher's list, for a server that cannot read
 * resolv.conf because it links into /run.
 */
export function hostResolvers(known: readonly Resolver[] = []): () => readonly Resolver[] {
  const present = machineFile(RESOLV_CONF, resolversIn);
  return () => {
    const found = present();
    return found.length > 0 ? found : known;
  };
}

export function resolversIn(text: string): Resolver[] {
  const addresses = [...text.matchAll(/^\s*nameserver\s+(\d+\.\d+\.\d+\.\d+)\s*$/gm)];
  return addresses.map((match) => ({ address: match[1] ?? '', port: DNS_PORT }));
}
