// Resolves names for clients outside the cluster, as a pod in the namespace `default` would.
import type { DnsRecord } from './plan/record.ts';
import type { Zone } from './zone.ts';

const NAMESPACE = 'default';
const ALIASES_MAX = 8;

/**
 * Returns the addresses of a full or short cluster name. Otherwise returns the name to resolve
 * externally, which for an ExternalName Service is its target.
 */
export function findInZone(zone: Zone, asked: string): string | readonly string[] {
  let name = asked.toLowerCase().replace(/\.$/, '');
  for (let count = 0; count < ALIASES_MAX; count++) {
    const records = search(zone, name);
    const alias = records.find((record) => record.type === 'CNAME');
    if (alias?.type !== 'CNAME') {
      const found = records.flatMap((record) => ('address' in record ? [record.address] : []));
      return found.length > 0 ? found : name;
    }
    name = alias.target;
  }
  return name;
}

function search(zone: Zone, name: string): readonly DnsRecord[] {
  const suffixes = [`.${NAMESPACE}.svc.${zone.name}`, `.svc.${zone.name}`, `.${zone.name}`, ''];
  for (const suffix of suffixes) {
    const found = zone.lookup(`${name}${suffix}`, 'A');
    if (found.result === 'records') return found.records;
  }
  return [];
}
