// `ordinal link`: creates, lists and removes links, using only the APIs of the two clusters.
import { openCluster } from '../cluster/host/connection/open-cluster.ts';
import {
  createLink,
  type CreatedLink,
  type LinkEnd,
} from '../cluster/multicluster/link/create-link.ts';
import { removeLink } from '../cluster/multicluster/link/link-account.ts';
import {
  listLinks,
  setsUsingLink,
  type ListedLink,
} from '../cluster/multicluster/link/list-links.ts';
import { isLoopback } from '../core/api/meta/ip-address.ts';
import type { LinkScope } from '../core/api/multicluster/link-scope.ts';
import type { TunnelAddress } from '../core/api/multicluster/link-tunnel.ts';
import { errorMessage, OrdinalError } from '../core/base/errors.ts';
import { commandOf } from '../core/base/pure/command.ts';
import { textTable } from '../core/base/pure/text-table.ts';
import { terminalLine } from '../core/base/terminal-text.ts';
import { MissingEntry } from '../core/client/connection/kubeconfig.ts';
import { commandWriter, type WriterOptions } from '../core/shell/command-writer.ts';
import { quotedOrdinal } from '../core/shell/printed-commands.ts';
import { announceChange } from './chosen-cluster.ts';
import { terminalConfirmation } from './confirm.ts';
import { warn } from './until-interrupted.ts';

export interface LinkOptions {
  readonly kubeconfig?: string;
  readonly context?: string;
  readonly otherKubeconfig?: string;
  readonly address?: TunnelAddress;
  readonly ownAddress?: TunnelAddress;
  readonly server?: string;
  readonly ownServer?: string;
  readonly namespaces?: readonly string[];
  readonly allNamespaces?: boolean;
  readonly servicesOnly?: boolean;
  readonly remove?: boolean;
  readonly output?: 'text' | 'json';
}

/**
 * Returns the text to print. Throws OrdinalError `ORD_LINK` or `ORD_KUBECONFIG`, and API errors.
 */
export async function link(name: string | undefined, options: LinkOptions): Promise<string> {
  const { kubeconfig, context, output, ...forOne } = options;
  if (name === undefined && Object.keys(forOne).length > 0) {
    throw new OrdinalError('ORD_LINK', 'the other cluster was not specified', {
      action: `specify its context: ${linkCommand(options, 'CONTEXT')}`,
    });
  }
  const cluster = openCluster({ ...(kubeconfig && { kubeconfig }), ...(context && { context }) });
  if (name === undefined) return listText(await listLinks(cluster.client), options);
  const { context: ownName = 'local' } = cluster.connection as { context?: string };
  const own = { ...cluster, name: ownName, address: options.ownAddress, server: options.ownServer };
  announceChange(`${options.remove ? 'removing' : 'creating'} the link to ${name}`, cluster);
  if (options.remove) return await remove(own, name, options);
  if (name === ownName) {
    const start = quotedOrdinal('up', '--detach', '--name', 'two');
    const rename = linkCommand(options, 'two', '--other-kubeconfig', 'FILE');
    throw new OrdinalError('ORD_LINK', `"${name}" is the name of this cluster`, {
      action: `start another cluster: ${start}; or give a name to a cluster on another machine: \`${rename}\``,
    });
  }
  const { address, server } = options;
  const other = { ...openOther(name, options), name, address, server };
  const wanted = options.allNamespaces ? 'all' : options.servicesOnly ? [] : options.namespaces;
  const created = await createLink(own, other, wanted);
  const links = await listLinks(own.client);
  if (created.overlap !== undefined)
    warn(overlapText(created.overlap), 'give one cluster another pod network, and link again');
  if (output === 'json') return listText(links, options);
  const made = links.find((listedLink) => listedLink.name === name);
  return `${madeText([own, other], made, created)}${grantedText(created.scope)}`;
}

const linkCommand = (cluster: WriterOptions, ...args: string[]) =>
  commandWriter(cluster).command(commandOf('ordinal', 'link', ...args));

const overlapText = (range: string) =>
  `warning: the pod networks overlap, because both clusters use ${range}. Members of a set cannot reach each other across this link, and get no DNS names for that`;

function grantedText(scope: LinkScope): string {
  if (scope !== 'all' && scope.length === 0) {
    return 'Granted: exported Services only. Neither cluster may run pods or read Secrets in the other.\n';
  }
  const where =
    scope === 'all'
      ? "every namespace except kube-* and the controller's"
      : `the namespaces ${scope.join(', ')}`;
  const lines = [
    `Granted to each cluster, in ${where} of the other:`,
    '  create, change and delete OrdinalSets, pods and PodDisruptionBudgets, and run commands in pods;',
    '  read, create and change PVCs, Services, ConfigMaps, Secrets and ServiceAccounts.',
    ...(scope === 'all' ? ['To grant less, link again with --namespaces or --services-only.'] : []),
  ];
  return `${lines.join('\n')}\n`;
}

function openOther(context: string, { kubeconfig, otherKubeconfig }: LinkOptions) {
  if (otherKubeconfig === undefined)
    return openCluster({ ...(kubeconfig && { kubeconfig }), context });
  try {
    return openCluster({ kubeconfig: otherKubeconfig, context });
  } catch (error) {
    if (!(error instanceof MissingEntry && error.type === 'context')) throw error;
    return openCluster({ kubeconfig: otherKubeconfig });
  }
}

/** Removes the local end of the link even if the other cluster no longer exists. */
async function remove(own: LinkEnd, name: string, options: LinkOptions): Promise<string> {
  const known = (await listLinks(own.client)).find((listedLink) => listedLink.name === name);
  if (known) await confirmSplit(await setsUsingLink(own.client, name), name);
  const wasHere = await removeLink(own.client, name);
  const ownName = known?.ownName ?? own.name;
  try {
    const wasThere = await removeLink(openOther(name, options).client, ownName);
    if (wasHere || wasThere) return `${ownName} and ${name} are no longer linked\n`;
  } catch (error) {
    const lines = [
      `the link was removed from ${ownName}`,
      `${name} still has its side of the link, which no longer grants access to this ` +
        `cluster: ${errorMessage(error)}`,
      `to remove it, run this against that cluster: ${linkCommand({ kubeconfig: options.otherKubeconfig ?? options.kubeconfig, context: name }, ownName, '--remove')}`,
    ];
    if (wasHere) return `${lines.join('\n')}\n`;
  }
  throw new OrdinalError('ORD_LINK', `there is no link to "${name}"`, {
    action: `list the links with ${linkCommand(options)}`,
  });
}

async function confirmSplit(sets: readonly string[], name: string): Promise<void> {
  if (sets.length === 0) return;
  warn(
    `warning: these OrdinalSets span the link to ${name}: ${sets.join(', ')}. Without it, their members keep running, but may no longer reach each other, and the sets cannot be updated or deleted`,
    `To avoid that, first take ${name} out of their spec.clusters; linking again repairs them`,
  );
  if ((await terminalConfirmation()?.('Remove the link anyway?')) === false)
    throw new OrdinalError('ORD_LINK', 'the removal was declined, and changed nothing');
}

function madeText(
  [own, other]: readonly [LinkEnd, LinkEnd],
  made: ListedLink | undefined,
  { isKubernetes }: CreatedLink,
): string {
  const linked = `${own.name} and ${other.name} are linked`;
  if (made && made.state !== 'accounts') {
    if (made.message !== undefined) return `${linked}, ${made.message}\n`;
    const name = 'SERVICE.NAMESPACE.svc.clusterset.local';
    const shared = `${linked}; a Service with a ServiceExport is reachable in both as ${name}\n`;
    const { network, knownAs } = made.pods ?? {};
    return network === knownAs ? shared : `${shared}${standInNote(other.name, network)}\n`;
  }
  const warnings = [own, other].flatMap(({ name, server, connection }) => {
    if (server !== undefined || !isLoopback(new URL(connection.server).hostname)) return [];
    const option = name === own.name ? '--own-server' : '--server';
    return [`the API of ${name} is at ${connection.server}: pods need another address (${option})`];
  });
  const lines = [
    `${linked}: each has a ServiceAccount in the other cluster`,
    isKubernetes
      ? 'you must provide routes between their pod networks, such as VPC peering; this command has not tested them'
      : 'you must connect their networks yourself, with a flat network or the Multi-Cluster Services API',
    ...warnings,
  ];
  return `${lines.join('\n')}\n`;
}

function standInNote(name: string, network = ''): string {
  const free = network === '10.245.0.0/16' ? '10.246.0.0/16' : '10.245.0.0/16';
  return (
    `its pod network ${network} is also used in this cluster, so members must address each ` +
    `other by name; for Cassandra or ZooKeeper, stop ${name} and start it again with ` +
    `--pod-network ${free}`
  );
}

function listText(links: readonly ListedLink[], options: LinkOptions): string {
  const { output } = options;
  if (output === 'json') return `${JSON.stringify(links)}\n`;
  if (links.length === 0)
    return `no links found; to create one, run: ${linkCommand(options, 'CONTEXT')}\n`;
  const rows = links.map(({ name, state, reachedAt, listensAt, pods, message }) =>
    [name, state, reachedAt ?? '-', listensAt ?? '-', pods?.knownAs ?? '-', message ?? ''].map(
      terminalLine,
    ),
  );
  return textTable([['CLUSTER', 'STATE', 'REACHED AT', 'LISTENS AT', 'ITS PODS', 'NOTE'], ...rows]);
}
