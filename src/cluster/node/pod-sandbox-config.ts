// The runtime's configuration for a pod as a whole.
import { sysctlName } from '../../core/api/core/pod/safe-sysctls.ts';
import type { Pod } from '../../core/api/generated/types.ts';
import { nameOf, namespaceOf, uidOf } from '../../core/api/meta/object.ts';
import { podDns, podHostname, type DnsContext } from './plan/pod-dns.ts';
import type { PodSandboxConfig } from './runtime/runtime.ts';

function sharedProcesses({ spec }: Pod): PodSandboxConfig['processes'] {
  if (spec?.hostPID === true) return 'node';
  return spec?.shareProcessNamespace === true ? 'pod' : undefined;
}

/**
 * Builds the sandbox configuration, including the host name (SS-901). Pods with `hostNetwork` use
 * `nodeName` as their host name.
 */
export function podSandboxConfig(
  pod: Pod,
  { dns, nodeName }: { dns: DnsContext; nodeName: string },
): PodSandboxConfig {
  const hostNetwork = pod.spec?.hostNetwork === true;
  const { hostname, fullyQualifiedName } = podHostname(pod, dns.clusterDomain);
  return {
    namespace: namespaceOf(pod),
    name: nameOf(pod),
    uid: uidOf(pod),
    hostname: hostNetwork ? nodeName : hostname,
    fullyQualifiedName: hostNetwork ? undefined : fullyQualifiedName,
    hostAliases: (pod.spec?.hostAliases ?? []).map(({ ip, hostnames = [] }) => ({ ip, hostnames })),
    dns: podDns(pod, dns),
    hostNetwork,
    processes: sharedProcesses(pod),
    ...(pod.spec?.hostUsers === false ? { ownUsers: true } : {}),
    sysctls: (pod.spec?.securityContext?.sysctls ?? []).map(({ name, value }) => ({
      name: sysctlName(name),
      value,
    })),
  };
}
