// Names that lead to the machine itself, and those that only its own hosts(5) file knows: programs
// in pods find by name what programs of the machine find.
import { isLoopback } from '../../../core/api/meta/ip-address.ts';
import { addressRecord, type DnsRecord } from './plan/record.ts';

/** Ours, and what other tools call the same, so that what was written for them works. */
const HOST_NAMES = [
  'host.ordinal.internal',
  'host.docker.internal',
  'host.k3d.internal',
  'host.minikube.internal',
];

/** True for a name by which pods, and nobody else, know the machine. */
export function isHostName(name: string): boolean {
  return HOST_NAMES.includes(name.toLowerCase());
}

/** True for such a name with a search domain behind it. */
export function extendsHostName(name: string): boolean {
  return HOST_NAMES.some((known) => name.startsWith(`${known}.`));
}

/** `hostAddress` is what pods know as the machine. */
export function hostRecords(hostAddress: string): DnsRecord[] {
  return HOST_NAMES.map((name) => addressRecord(name, hostAddress));
}

/**
 * Records of a hosts file. What is at a loopback address there is on the machine, so that pods find
 * it at `hostAddress`. Names of `domain` are ours, and `localhost` is the pod itself.
 */
export function hostsRecords(
  text: string,
  { hostAddress, domain }: { hostAddress: string; domain: string },
): DnsRecord[] {
  const records = new Map<string, DnsRecord>();
  for (const line of text.split('\n')) {
    const [address = '', ...names] = line.replace(/#.*$/, '').trim().split(/\s+/);
    if (!/^[\d.]+$|^[\da-f:.]+$/i.test(address)) continue;
    for (const name of names.map((word) => word.toLowerCase().replace(/\.$/, ''))) {
      if (isOwn(name, domain)) continue;
      const record = addressRecord(name, isLoopback(address) ? hostAddress : address);
      records.set(JSON.stringify(record), record);
    }
  }
  return [...records.values()];
}

/** Beside `localhost` itself the usual names of groups, such as `ip6-allnodes`. */
function isOwn(name: string, domain: string): boolean {
  return (
    name === domain ||
    name.endsWith(`.${domain}`) ||
    /(^|[.-])localhost$|^localhost\.|^ip6-/.test(name)
  );
}
