// Plain processes have the machine's host name and DNS. Replacements for `hostname` and `getent` at
// the front of their PATH give scripts the pod's host name and the cluster's DNS instead.
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { shellQuote } from '../../../../core/base/pure/shell-words.ts';
import { missingTools, TOOL_PATH } from '../command-runner.ts';

export interface PodNetworkIdentity {
  readonly hostname: string;
  readonly fullyQualifiedName: string | undefined;
  readonly ip: string;
  readonly hostAliases?: readonly { ip: string; hostnames: readonly string[] }[];
  /** Domains in which short names are looked up. */
  readonly searches: readonly string[];
}

/**
 * The path of a file that contains the `address:port` of the cluster's DNS server while that server
 * is running.
 */
export const dnsFile = (runtimeDirectory: string): string => join(runtimeDirectory, 'dns');

/**
 * A script that prints lookups as `getent hosts` does. Its arguments are the DNS server's address,
 * the search domains, the pod's hosts file, and then the names.
 */
const LOOK_UP = `const [server, domains, hostsFile, ...names] = process.argv.slice(1);
const { Resolver } = require('node:dns').promises;
const resolver = new Resolver({ timeout: 2000, tries: 2 });
resolver.setServers([server]);
const hosts = require('node:fs').readFileSync(hostsFile, 'utf8').split('\\n').map((line) => line.split(' '));
(async () => {
  for (const name of names) {
    const found = hosts
      .filter(([, ...own]) => own.includes(name.toLowerCase()))
      .map(([address, ...own]) => address.padEnd(15) + ' ' + own.join(' '));
    for (const domain of [...domains.split(' ').filter(Boolean).map((end) => '.' + end), '']) {
      if (found.length > 0) break;
      const full = name + domain;
      const addresses = await resolver.resolve4(full).catch(() => []);
      found.push(...addresses.map((address) => address.padEnd(15) + ' ' + full));
    }
    if (found.length === 0) process.exitCode = 2;
    else process.stdout.write(found.join('\\n') + '\\n');
  }
})();`;

/** The file in the folder of the programs that has the pod's own names and its `hostAliases`. */
export const podHostsPath = (dir: string): string => join(dir, 'hosts');

/** Creates `dir` and writes the programs into it. `dns` is the path from `dnsFile()`. */
export function writePodPrograms(dir: string, names: PodNetworkIdentity, dns: string): void {
  mkdirSync(dir, { recursive: true, mode: 0o755 });
  const write = (name: string, script: string) =>
    writeFileSync(join(dir, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  write('hostname', hostnameScript(names));
  write('getent', getentScript(names, { dns, hosts: podHostsPath(dir) }));
  writeFileSync(podHostsPath(dir), podHostsText(names));
  chmodSync(podHostsPath(dir), 0o644);
}

function podHostsText(names: PodNetworkIdentity): string {
  const { hostname, fullyQualifiedName, ip, hostAliases = [] } = names;
  const own = { ip, hostnames: fullyQualifiedName ? [fullyQualifiedName, hostname] : [hostname] };
  // In a container, the line for localhost comes before these.
  return [own, ...hostAliases]
    .map((entry) => [entry.ip, ...entry.hostnames.filter((name) => name !== 'localhost')])
    .map((words) => `${words.join(' ')}\n`)
    .join('');
}

function hostnameScript({
  hostname,
  fullyQualifiedName = hostname,
  ip,
}: PodNetworkIdentity): string {
  const domain = fullyQualifiedName.slice(hostname.length + 1);
  const say = (text: string) => `echo ${shellQuote(text)}`;
  return `case "$*" in
'' | -s | --short) ${say(hostname)} ;;
-f | --fqdn | --long) ${say(fullyQualifiedName)} ;;
-d | --domain) ${say(domain)} ;;
-i | --ip-address | -I | --all-ip-addresses) ${say(ip)} ;;
*) ${machineProgram('hostname')} ;;
esac`;
}

function getentScript(
  { searches }: PodNetworkIdentity,
  { dns, hosts }: Record<'dns' | 'hosts', string>,
): string {
  const node = shellQuote(process.execPath);
  const words = [
    shellQuote(LOOK_UP),
    '"$dns"',
    shellQuote(searches.join(' ')),
    shellQuote(hosts),
  ].join(' ');
  return `if [ "$1" = hosts ] && [ $# -gt 1 ] && read -r dns 2>/dev/null <${shellQuote(dns)} && [ -x ${node} ]; then
  (shift; ${node} -e ${words} "$@") && exit
fi
${machineProgram('getent')}`;
}

function machineProgram(name: string): string {
  if (missingTools([name]).length > 0) return `echo "${name}: not found" >&2; exit 127`;
  return `PATH=${TOOL_PATH}; exec ${name} "$@"`;
}
