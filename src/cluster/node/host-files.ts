// Reads the host files that affect how pods are configured: resolver settings and user accounts.
import { readTextOrEmpty } from '../../core/base/read-or-empty.ts';
import { parseResolvConf, type DnsSettings } from './plan/pod-dns.ts';

/** The host's resolver settings; empty if it has none. */
export function hostDns(path = '/etc/resolv.conf'): DnsSettings {
  return parseResolvConf(readTextOrEmpty(path));
}

/**
 * The number of IDs on a whole system. The user namespace of a non-root user often has only one.
 */
const ID_COUNT_ALL = 65_536;

/**
 * May this process chown files to any group? Needs root, and a user namespace that maps all groups.
 */
export function mayChangeOwner(path = '/proc/self/gid_map'): boolean {
  if (process.geteuid?.() !== 0) return false;
  const text = readTextOrEmpty(path);
  const counts = text.split('\n').map((line) => Number(line.trim().split(/\s+/)[2] ?? 0));
  return text === '' || counts.reduce((total, count) => total + count, 0) >= ID_COUNT_ALL;
}

/** A user's primary GID in the host's passwd file, or 0 if unknown. */
export function primaryGroup(uid: number, path = '/etc/passwd'): number {
  for (const line of readTextOrEmpty(path).split('\n')) {
    const [, , user, group] = line.split(':');
    if (user === String(uid)) return Number(group ?? 0);
  }
  return 0;
}
