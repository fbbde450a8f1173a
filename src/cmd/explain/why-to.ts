// `ordinal why pod/web-0 --to svc/db:5432`: parses the destination and formats the answer.
import { isDottedIpv4 } from '../../core/api/meta/ip-address.ts';
import { pods, services } from '../../core/api/resources.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { terminalLine } from '../../core/base/terminal-text.ts';
import { namesResource } from '../../core/client/object-words.ts';
import type { ConnectionReport } from '../../tools/explain/plan/network/explain-connection.ts';
import type { ConnectionDestination } from '../../tools/explain/why-connection.ts';

const FORM = /^(?:([a-z]+)\/)?([a-z0-9][a-z0-9.-]*)(?::([a-z0-9-]+)(?:\/(tcp|udp|sctp))?)?$/;
const PORT_MAX = 65_535;

/**
 * Parses a destination such as `svc/db:5432`, `svc/db`, `pod/db-0:53/udp` or `198.51.100.7:443`.
 * Throws OrdinalError.
 */
export function parseDestination(text: string): ConnectionDestination {
  const [, type, name = '', word, protocol] = FORM.exec(text.toLowerCase()) ?? [];
  const kind = kindOf(type, name);
  const port = word !== undefined && /^\d+$/.test(word) ? Number(word) : word;
  const isPort = typeof port !== 'number' || (port >= 1 && port <= PORT_MAX);
  if (kind && isPort) return { kind, name, port, protocol: protocol?.toUpperCase() };
  throw new OrdinalError('ORD_WHY_WHAT', `"${text}" is not a valid destination`, {
    action: 'use --to svc/NAME:PORT, pod/NAME:PORT or ADDRESS:PORT, and append /udp for UDP',
  });
}

function kindOf(type: string | undefined, name: string): ConnectionDestination['kind'] | undefined {
  if (type === undefined) return isDottedIpv4(name) ? 'Address' : undefined;
  if (namesResource(services, type)) return 'Service';
  return namesResource(pods, type) ? 'Pod' : undefined;
}

const VERDICTS: Readonly<Record<ConnectionReport['verdict'], string>> = {
  allowed: 'NetworkPolicies allow the connection',
  stopped: 'NetworkPolicies block the connection',
  partly: 'NetworkPolicies block the connection to some of the pods',
  nobody: 'the Service has no endpoints',
};

export function connectionText(title: string, report: ConnectionReport): string {
  const but = report.isEnforced ? '' : ' (but this cluster does not enforce them)';
  const lines = [
    `${title}: ${VERDICTS[report.verdict]}${but}`,
    ...report.servers.flatMap(({ server, port, egress, ingress }) => [
      `  to ${server} at port ${port}`,
      `    egress   ${egress.message}`,
      `    ingress  ${ingress.message}`,
    ]),
    ...report.notes.map((note) => `  note: ${note}`),
  ];
  return `${lines.map(terminalLine).join('\n')}\n`;
}
