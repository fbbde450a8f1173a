// Whom the machine asks for names, as it is now: that changes with the network it is in.
import type { Resolver } from '../../net/dns/forwarder.ts';
import { machineFile, RESOLV_CONF } from './machine-files.ts';

const DNS_PORT = 53;

/**
 * The resolvers that are reached by IPv4. `known`: what the launcher has seen, for a server to
 * which the file is hidden, as it is behind a link into /run.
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
