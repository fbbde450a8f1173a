// The host's current DNS resolvers, which change when it joins another network.
import type { Resolver } from '../../net/dns/forwarder.ts';
import { cachedFileReader, RESOLV_CONF } from './machine-files.ts';

const DNS_PORT = 53;

/**
 * Returns a getter for the host's IPv4 resolvers. It falls back to `known`, the launcher's list,
 * because the server cannot read a resolv.conf that is a symlink into /run.
 */
export function hostResolvers(known: readonly Resolver[] = []): () => readonly Resolver[] {
  const present = cachedFileReader(RESOLV_CONF, resolversIn);
  return () => {
    const found = present();
    return found.length > 0 ? found : known;
  };
}

export function resolversIn(text: string): Resolver[] {
  const addresses = [...text.matchAll(/^\s*nameserver\s+(\d+\.\d+\.\d+\.\d+)\s*$/gm)];
  return addresses.map((match) => ({ address: match[1] ?? '', port: DNS_PORT }));
}
