// The sysctls that are isolated per pod, so that any pod may set them.

/** Name → minor version of Kubernetes since which it counts as safe. */
export const safeSysctls: ReadonlyMap<string, number> = new Map([
  ['kernel.shm_rmid_forced', 0],
  ['net.ipv4.ip_local_port_range', 0],
  ['net.ipv4.tcp_syncookies', 0],
  ['net.ipv4.ping_group_range', 0],
  ['net.ipv4.ip_unprivileged_port_start', 0],
  ['net.ipv4.ip_local_reserved_ports', 27],
  ['net.ipv4.tcp_keepalive_time', 29],
  ['net.ipv4.tcp_fin_timeout', 29],
  ['net.ipv4.tcp_keepalive_intvl', 29],
  ['net.ipv4.tcp_keepalive_probes', 29],
  ['net.ipv4.tcp_rmem', 32],
  ['net.ipv4.tcp_wmem', 32],
]);

/**
 * Normalizes a sysctl name to dots, because `kernel/shm_rmid_forced` and `kernel.shm_rmid_forced`
 * are the same setting.
 */
export function sysctlName(name: string): string {
  return name.replaceAll('/', '.');
}
