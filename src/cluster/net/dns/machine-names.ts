// DNS records for the host itself and for its hosts(5) file, so that pods resolve the same names as
// programs on the host.
import { isLoopback } from '../../../core/api/meta/ip-address.ts';
import { addressRecord, type DnsRecord } from './plan/record.ts';

/** Ordinal's name for the host, and other tools' names for compatibility with their manifests. */
const HOST_NAMES = [
  'host.ordinal.internal',
  'host.docker.internal',
  'host.k3d.internal',
  'host.minikube.internal',
];

/** Whether this is one of the host's names that only pods can resolve. */
export function isHostName(name: string): boolean {
  return HOST_NAMES.includes(name.toLowerCase());
}

/** Whether this is one of `HOST_NAMES` with a search domain appended. */
export function extendsHostName(name: string): boolean {
  return HOST_NAMES.some((known) => name.startsWith(`${known}.`));
}

/** `hostAddress` is the address at which pods reach the host. */
export function hostAliasRecords(hostAddress: string): DnsRecord[] {
  return HOST_NAMES.map((name) => addressRecord(name, hostAddress));
}

/**
 * Converts a hosts file to records, mapping loopback addresses to `hostAddress`. Skips names in the
 * cluster's `domain`, and `localhost`, which is the pod itself.
 */
export function hostsFileRecords(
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

/** Matches cluster names, `localhost` and the usual multicast names, such as `ip6-allnodes`. */
function isOwn(name: string, domain: string): boolean {
  return (
    name === domain ||
    name.endsWith(`.${domain}`) ||
    /(^|[.-])localhost$|^localhost\.|^ip6-/.test(name)
  );
}
