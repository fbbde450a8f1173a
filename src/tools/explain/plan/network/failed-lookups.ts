// Finds the look-ups that failed in pods, and gives the right name for a misspelled member.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { logKey, type ClusterFacts } from '../facts.ts';
import { probeFailure } from '../pods/failed-probe.ts';
import type { Reason } from '../reason.ts';

/** How the resolvers of C, Go, Java, Node.js, BusyBox and the databases report an unknown name. */
const FAILED_LOOKUP =
  /NXDOMAIN|ENOTFOUND|EAI_AGAIN|no (such )?host|unknown ?((\w+ )?server )?host|host ?not ?found|not known|name resolution|bad address|translate host|(not|n't|unable to|failed to) resolve|server can't find/i;

/** The lines in which the pod's containers and probes report a name that does not resolve. */
export function failedLookupsOf(pod: Pod, facts: ClusterFacts): string[] {
  const { initContainers = [], containers = [] } = pod.spec ?? {};
  const logs = [...initContainers, ...containers].map(({ name }) =>
    facts.logs?.get(logKey(pod, name)),
  );
  const answers = [probeFailure(pod, 'startup', facts), probeFailure(pod, 'readiness', facts)];
  return [...logs, ...answers]
    .flatMap((text) => text?.split('\n') ?? [])
    .filter((line) => FAILED_LOOKUP.test(line));
}

const MEMBER_NAME =
  /(?<![\w./-])([a-z0-9][a-z0-9-]{0,61}-\d{1,9})((?:\.[a-z0-9-]{1,63}){0,8})(?![\w-])/g;

/** A note for each name of a member that lacks its Service, or has another Service or namespace. */
export function notesOnWrongNames(pods: readonly Pod[], facts: ClusterFacts): string[] {
  const notes = pods.flatMap((pod) =>
    failedLookupsOf(pod, facts)
      .flatMap((line) => [...line.matchAll(MEMBER_NAME)])
      .flatMap(([used, host, domain = '']) => {
        const member = facts.pods.find((candidate) => nameOf(candidate) === host);
        const service = member?.spec?.subdomain;
        // A pod's own name is in its hosts file, and in many log lines.
        if (!service || used === nameOf(pod)) return [];
        const right = `.${service}.${namespaceOf(member)}.svc`;
        if (
          domain !== '' &&
          (`${right}.`.startsWith(`${domain}.`) || domain.startsWith(`${right}.`))
        )
          return [];
        return `the name ${used} does not resolve. In this namespace, the pod ${host} has the name ${host}${right}, or ${host}.${service} for short`;
      }),
  );
  return [...new Set(notes)];
}

/** With `hostNetwork`, the default `dnsPolicy` gives a pod the node's DNS and not the cluster's. */
export function missesClusterDns(pod: Pod, facts: ClusterFacts): boolean {
  const { hostNetwork, dnsPolicy = 'ClusterFirst' } = pod.spec ?? {};
  const usesNodeDns = hostNetwork === true && ['ClusterFirst', 'Default'].includes(dnsPolicy);
  return usesNodeDns && failedLookupsOf(pod, facts).length > 0;
}

/** Puts `dnsPolicy` before the other remedies for a pod that misses the cluster's DNS. */
export function withDnsPolicyStep(pod: Pod, reasons: Reason[], facts: ClusterFacts): Reason[] {
  const [first, ...others] = reasons;
  if (!first || !missesClusterDns(pod, facts)) return reasons;
  const how =
    'a look-up has failed, and with hostNetwork the pod uses the DNS of its node, which lacks the names ' +
    'of Services and pods. If it needs those, set dnsPolicy: ClusterFirstWithHostNet';
  return [{ ...first, opens: [{ how, commands: [] }, ...first.opens] }, ...others];
}
