// The hosts file of one namespace, in the subset of the format that libnss_wrapper accepts: no
// comments, and no address with a zone. One bad line would make it reject the whole file.
import { isIP } from 'node:net';

export interface HostsEntry {
  readonly address: string;
  /** `db-0.db.shop.svc.cluster.local` */
  readonly name: string;
}

/** The most names in a file. That is enough for about 4,000 pods. */
export const NAMES_MAX = 32_768;
/** A hosts file that blocks advertisements has far more lines. */
const MACHINE_LINES_MAX = 500;

/**
 * The machine's entries are copied, because libnss_wrapper does not pass `gethostbyname` on to the
 * machine's resolver. For the same reason, each address is also a name of itself. Our own resolver
 * ignores both.
 */
export function hostsText(
  entries: readonly HostsEntry[],
  { namespace, machineHosts }: { namespace?: string; machineHosts: string },
): string {
  const ofMachine = machineHosts
    .split('\n')
    .map((line) => line.replace(/#.*/, '').trim().split(/\s+/))
    .filter(([address = '', name]) => name && isIP(address) && !address.includes('%'))
    .slice(0, MACHINE_LINES_MAX);
  // A reverse look-up takes the first line, so the names of pods come before those of Services.
  const ofCluster = entries
    .toSorted(
      (a, b) =>
        labelCount(b) - labelCount(a) ||
        a.name.localeCompare(b.name) ||
        a.address.localeCompare(b.address),
    )
    .map(({ address, name }) => [address, name, ...shortNames(name, namespace)]);
  const seen = new Set<string>();
  const lines: string[] = [];
  let names = 0;
  for (const [address = '', ...rest] of [...ofMachine, ...ofCluster]) {
    if (isIP(address) === 4 && !seen.has(address)) rest.push(address);
    seen.add(address);
    names += rest.length;
    if (names > NAMES_MAX) break;
    lines.push(`${address} ${rest.join(' ')}\n`);
  }
  return lines.join('');
}

const labelCount = ({ name }: HostsEntry) => name.split('.').length;

/** The names that the search domains of a pod in `namespace` complete to `name`. */
function shortNames(name: string, namespace: string | undefined): string[] {
  const [, local, place] = /^(.+)\.([^.]+)\.svc\.cluster\.local$/.exec(name) ?? [];
  if (local === undefined) return [];
  const names = [`${local}.${place}.svc`, `${local}.${place}`];
  return place === namespace && local !== 'localhost' ? [...names, local] : names;
}
