// The files in /etc that hold a container's host name, DNS settings and users.
import { readTextOrEmpty } from '../../../../core/base/read-or-empty.ts';
import type { ContainerConfig, PodSandboxConfig } from '../runtime.ts';

export interface IdentityFile {
  readonly path: string;
  readonly content: string;
}

/**
 * /etc/hosts, hostname, resolv.conf, passwd and group of a container; `original` reads the versions
 * in its root file system.
 */
export function identityFiles(
  pod: { readonly config: PodSandboxConfig; readonly ip: string },
  user: ContainerConfig['user'],
  original: (path: string) => string,
): IdentityFile[] {
  const passwd = original('/etc/passwd');
  const group = original('/etc/group');
  return [
    { path: '/etc/hosts', content: hostsFile(pod.config, pod.ip, readTextOrEmpty('/etc/hosts')) },
    { path: '/etc/hostname', content: `${pod.config.hostname}\n` },
    { path: '/etc/resolv.conf', content: resolvConf(pod.config.dns) },
    // If the image has no passwd or group file, none is added.
    ...(passwd === '' ? [] : [{ path: '/etc/passwd', content: passwdFile(passwd, user) }]),
    ...(group === '' ? [] : [{ path: '/etc/group', content: groupFile(group, user) }]),
  ];
}

const LOOPBACK_HOSTS = [
  '127.0.0.1\tlocalhost',
  '::1\tlocalhost ip6-localhost ip6-loopback',
  'fe00::0\tip6-localnet',
  'fe00::0\tip6-mcastprefix',
  'fe00::1\tip6-allnodes',
  'fe00::2\tip6-allrouters',
];

/**
 * The pod's /etc/hosts, as the kubelet writes it. The fully qualified name comes first, so that
 * `hostname -f` finds it. With `hostNetwork`, the file is based on the host's (`host`), and
 * resolves the node's name.
 */
export function hostsFile(config: PodSandboxConfig, ip: string, host: string): string {
  const names = [config.fullyQualifiedName, config.hostname].filter((name) => name !== undefined);
  const aliases = config.hostAliases.map((alias) => [alias.ip, ...alias.hostnames].join('\t'));
  return [
    `# Kubernetes-managed hosts file${config.hostNetwork ? ' (host network)' : ''}.`,
    ...(config.hostNetwork ? host.trimEnd().split('\n') : LOOPBACK_HOSTS),
    [ip, ...names].join('\t'),
    ...(aliases.length > 0 ? ['', '# Entries added by HostAliases.', ...aliases] : []),
    '',
  ].join('\n');
}

/** resolv.conf(5) of a pod. */
export function resolvConf({ nameservers, searches, options }: PodSandboxConfig['dns']): string {
  // A line break in a value must not inject a line.
  const words = (list: readonly string[]) => list.map((word) => word.replace(/\s+/g, ' ').trim());
  const dns = {
    nameservers: words(nameservers),
    searches: words(searches),
    options: words(options),
  };
  const lines = [
    ...(dns.searches.length > 0 ? [`search ${dns.searches.join(' ')}`] : []),
    ...dns.nameservers.map((server) => `nameserver ${server}`),
    ...(dns.options.length > 0 ? [`options ${dns.options.join(' ')}`] : []),
  ];
  return lines.map((line) => `${line}\n`).join('');
}

/** Adds an entry for the user if there is none: programs like initdb refuse a nameless one. */
export function passwdFile(host: string, { uid, gid }: ContainerConfig['user']): string {
  const known = host.split('\n').some((line) => line.split(':')[2] === `${uid}`);
  return known ? host : `${endLine(host)}u${uid}:x:${uid}:${gid}:container user:/:/bin/sh\n`;
}

/** Adds entries for the groups that have none. */
export function groupFile(host: string, user: ContainerConfig['user']): string {
  const known = new Set(host.split('\n').map((line) => line.split(':')[2]));
  const wanted = [...new Set([user.gid, ...user.supplementalGroups])];
  const added = wanted.filter((gid) => !known.has(`${gid}`));
  return endLine(host) + added.map((gid) => `g${gid}:x:${gid}:\n`).join('');
}

function endLine(text: string): string {
  return text === '' || text.endsWith('\n') ? text : `${text}\n`;
}
