// Resolves external names for pods: the machine's hosts file first, then its resolvers, as the
// machine itself looks them up (nsswitch.conf(5): files, dns).
import { answerBytesMax, answerFromZone, readQuery } from './answer.ts';
import { encodeAnswer } from './encode-answer.ts';
import type { Forwarder } from './forwarder.ts';
import type { Zone } from './zone.ts';

/**
 * Wraps a forwarder so that the hosts file is consulted first. `hosts` returns that file's current
 * records.
 */
export function withHostsFile(forwarder: Forwarder, hosts: () => Zone): Forwarder {
  return {
    async forward(message, transport) {
      const query = readQuery(message);
      const known = query && answerFromZone(hosts(), query);
      if (!known) return await forwarder.forward(message, transport);
      return encodeAnswer(known, answerBytesMax(query, transport));
    },
    get answeredMs() {
      return forwarder.answeredMs;
    },
    stop: () => forwarder.stop(),
  };
}
