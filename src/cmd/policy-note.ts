// In a pod, such as that of a backup schedule, a failed connection may have met a NetworkPolicy.

/** Most network plugins drop such packets, also those for DNS. Some reject them. */
const BLOCKED =
  /connect(ion)? time(out|d out)|ETIMEDOUT|CONNECT_TIMEOUT|i\/o timeout|EAI_AGAIN|ECONNREFUSED|connection refused/i;

/** Returns a line to add to the error's message, or an empty string. */
export function policyNote(message: string, env = process.env): string {
  if (!env['KUBERNETES_SERVICE_HOST'] || !BLOCKED.test(message)) return '';
  return 'note: if this namespace denies egress by default, allow it with a NetworkPolicy; see "NetworkPolicies" in docs/reference/controller.md\n';
}
