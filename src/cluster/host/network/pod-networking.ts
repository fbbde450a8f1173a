// The server's part in the pod network. It passes the DNS names, the targets of Services and the
// NetworkPolicies to the kernel and to the network process, which both keep working while the
// server is down.
import { systemClock } from '../../../core/base/clock.ts';
import type { Logger } from '../../../core/base/logger.ts';
import type { EmbeddedOptions } from '../../embedded/embedded-options.ts';
import { CLUSTER_DOMAIN } from '../../embedded/network.ts';
import type { LinkedPodNetwork } from '../../multicluster/link/tunnel/tunnel-carrier.ts';
import { KernelPolicies } from '../../net/policy/kernel-policies.ts';
import {
  createNftServiceRules,
  type NftServiceRulesOptions,
} from '../../net/services/kernel-traffic.ts';
import type { TrafficByOwner, TrafficSubscriber } from '../../net/services/traffic-feeder.ts';
import { parseResolvConf } from '../../node/plan/pod-dns.ts';
import { DNS_SERVICE_ADDRESS, EGRESS_ADDRESS } from '../../node/runtime/cluster-network.ts';
import { commandRunner, missingTools } from '../../node/runtime/command-runner.ts';
import { clusterAddressPlan } from '../../node/runtime/sandbox/cluster-namespace.ts';
import { dataDirectory } from '../directory/data-directory.ts';
import type { HostNetworkAccess, ServeOptions } from '../lifecycle/serve-options.ts';
import { isCurrentProgram } from '../program-path.ts';
import { cachedFileReader, RESOLV_CONF } from './machine-files.ts';
import { createNetworkProcessClient } from './network-process-client.ts';
import { watchNetworkRequests } from './network-request.ts';

export interface PodNetworking extends Pick<EmbeddedOptions, 'traffic' | 'policies'> {
  readonly dns: Pick<EmbeddedOptions['dns'], 'hostAddress' | 'follower' | 'machine'>;
  /** The interface through which the tunnels to linked clusters use the pod network. */
  readonly pods: LinkedPodNetwork;
  /** Called when no pod is left. */
  end(): Promise<void>;
}

/**
 * A marker file that shows that the kernel has NetworkPolicy rules. Like the rules, it exists only
 * in the cluster namespace and disappears with that namespace.
 */
const POLICY_MARKER = '/run/ordinal/policies';

export function createPodNetworking(
  options: ServeOptions,
  outside: HostNetworkAccess,
  logger: Logger,
): PodNetworking {
  const machine = machineDnsOf(options);
  const runner = commandRunner();
  const runtimeDir = dataDirectory(options.dataDir).runtime;
  const plan = clusterAddressPlan(runtimeDir);
  const link = createNetworkProcessClient({
    runtimeDir,
    plan,
    isCurrent: (build) => isCurrentProgram('network-process', build),
    policy: options.access,
    socksPort: options.socksPort,
    domain: CLUSTER_DOMAIN,
    runner,
    order: () => outside.startNetworkProcess(),
    onMachineDns: machine.onTold,
    clock: systemClock,
    logger,
  });
  const tools = { runner, dir: runtimeDir, logger, podNetwork: plan.podNetwork };
  const { kernel, policies } = createKernelParts(tools, link);
  let content: (() => TrafficByOwner) | undefined;
  let isWanted = false;
  const carry = () => {
    const all = content;
    if (all && isWanted) kernel.carry(() => all().map(([, traffic]) => traffic));
  };
  const want = () => {
    link.want();
    if (isWanted) return;
    isWanted = true;
    carry();
  };
  watchNetworkRequests(runtimeDir, logger, want);
  const traffic: TrafficSubscriber = {
    followTraffic(all, report) {
      content = all;
      carry();
      link.followTraffic(all, report);
      if (options.socksPort !== 0) want();
    },
    redirect(owner, changed) {
      carry();
      link.redirect(owner, changed);
    },
  };
  return {
    traffic,
    policies,
    dns: {
      hostAddress: EGRESS_ADDRESS,
      follower: {
        follow: (names) => link.follow(names),
        replace: (owner, records) => link.replace(owner, records),
        want,
      },
      // Pods use the cluster's DNS, because the host's resolvers may be unreachable for them or may
      // change.
      machine: () => ({ ...machine.settings(), nameservers: [DNS_SERVICE_ADDRESS] }),
    },
    pods: { network: plan.podNetwork, setLinked: (networks) => link.setLinked(networks) },
    end: () => link.end(),
  };
}

function machineDnsOf({ machineDns }: ServeOptions) {
  let told = machineDns;
  const present = cachedFileReader(RESOLV_CONF, parseResolvConf);
  return {
    onTold: (dns: typeof told) => void (told = dns),
    settings() {
      const { nameservers, searches, options } = present();
      // Falls back to the reported settings, because resolv.conf is not visible here if it links
      // into /run.
      return nameservers.length > 0 ? { searches, options } : told;
    },
  };
}

/**
 * Creates the kernel's Service routing and NetworkPolicy enforcement. Policies depend on that
 * routing, because traffic through the network process appears to come from the node.
 */
function createKernelParts(
  tools: Omit<NftServiceRulesOptions, 'onCarrier'> & { readonly podNetwork: string },
  link: { setCarrier(isKernel: boolean): void },
) {
  let isCarriedByProcess = false;
  const refusal = () => {
    if (missingTools(['nft']).length > 0) return 'nft is not installed (package nftables)';
    return isCarriedByProcess ? 'nft rejected the Service rules' : undefined;
  };
  const marker = POLICY_MARKER;
  const policies = new KernelPolicies({ ...tools, marker, refusal, clock: systemClock });
  const onCarrier = (isKernel: boolean) => {
    link.setCarrier(isKernel);
    isCarriedByProcess = !isKernel;
    if (!isKernel) void policies.enforce();
  };
  return { policies, kernel: createNftServiceRules({ ...tools, onCarrier }) };
}
