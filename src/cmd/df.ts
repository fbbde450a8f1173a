// `ordinal df`: prints the usage of PVCs, as reported by the kubelets that have them mounted.
import { openCluster } from '../cluster/host/connection/open-cluster.ts';
import type { PersistentVolumeClaim } from '../core/api/generated/types.ts';
import { formatBinary } from '../core/api/meta/byte-size.ts';
import { keyOf, nameOf, namespaceOf } from '../core/api/meta/object.ts';
import { nodes, persistentVolumeClaims } from '../core/api/resources.ts';
import { FULL_DISK, isDiskFull } from '../core/api/storage/full-disk.ts';
import {
  capacityOf,
  percentagesOf,
  sharesFileSystem,
  usageOf,
  type Usage,
} from '../core/api/storage/volume-usage.ts';
import { errorMessage } from '../core/base/errors.ts';
import { textTable } from '../core/base/pure/text-table.ts';
import type { Client } from '../core/client/client.ts';
import { mountedClaims, readNodeSummary, type NodeSummary } from '../core/client/node-summary.ts';
import type { ClusterOptions } from '../core/client/open-cluster.ts';
import { printMessage } from '../core/shell/terminal-message.ts';

export interface DfOptions extends ClusterOptions {
  readonly allNamespaces: boolean;
  readonly output: 'text' | 'json';
}

export interface ClaimUsage extends Usage {
  readonly namespace: string;
  readonly claim: string;
  /** The volume's capacity, or the requested size if no pod has it mounted. */
  readonly capacityBytes: number;
  /** The volume shares a file system with others, so only the shared free space is known. */
  readonly sharesFileSystem?: true;
  /** The disk under the embedded cluster's volumes is full. */
  readonly isDiskFull?: true;
  readonly pods: readonly string[];
}

/** Throws StatusError, and OrdinalError `ORD_KUBECONFIG`. */
export async function df(options: DfOptions): Promise<void> {
  const { client, namespace } = openCluster(options);
  const place = options.allNamespaces ? {} : { namespace };
  const { items: claims } = await client.resource(persistentVolumeClaims).list(place);
  const summaries = await readNodeSummaries(client);
  const measured = claimUsagesOf(claims, summaries);
  const isFull = summaries.some(({ node }) => isDiskFull(node?.fs)) && (await isEmbedded(client));
  const fills = isFull ? measured.map(onFullDisk) : measured;
  if (options.output === 'json') process.stdout.write(`${JSON.stringify(fills, null, 2)}\n`);
  else
    process.stdout.write(fills.length === 0 ? 'no PersistentVolumeClaims found\n' : table(fills));
  if (isFull && options.output === 'text')
    process.stdout.write(`\nWarning: ${FULL_DISK.message}; ${FULL_DISK.remedy}.\n`);
}

const onFullDisk = (fill: ClaimUsage): ClaimUsage => ({
  ...fill,
  ...(fill.availableBytes !== undefined && { availableBytes: 0 }),
  isDiskFull: true,
});

async function isEmbedded(client: Client) {
  const { readServerFacts } = await import('../tools/explain/read-facts.ts');
  return (await readServerFacts(client)).isOrdinal === true;
}

/** A node that does not answer is reported, and does not affect the results of the others. */
export async function readNodeSummaries(client: Client): Promise<NodeSummary[]> {
  const { items } = await client.resource(nodes).list();
  const answers = items.map(async (node) => {
    try {
      return [await readNodeSummary(client, nameOf(node))];
    } catch (error) {
      printMessage(`cannot read the volume usage of node ${nameOf(node)}: ${errorMessage(error)}`);
      return [];
    }
  });
  return (await Promise.all(answers)).flat();
}

export function claimUsagesOf(
  claims: readonly PersistentVolumeClaim[],
  told: readonly NodeSummary[],
): ClaimUsage[] {
  const mounts = told.flatMap(mountedClaims);
  return claims.map((claim) => {
    const own = mounts.filter(({ key }) => key === keyOf(claim));
    const usage = usageOf(own[0]?.stats ?? {});
    const { availableBytes } = usage;
    const free = availableBytes === undefined ? {} : { availableBytes };
    return {
      namespace: namespaceOf(claim),
      claim: nameOf(claim),
      capacityBytes: capacityOf(claim),
      ...(sharesFileSystem(claim, usage) ? { ...free, sharesFileSystem: true as const } : usage),
      pods: own.map(({ pod }) => pod),
    };
  });
}

function table(fills: readonly ClaimUsage[]): string {
  const bytes = (value?: number) => (value === undefined ? '-' : formatBinary(value));
  const percent = (value?: number) => (value === undefined ? '-' : `${value}%`);
  const text = textTable([
    ['NAMESPACE', 'CLAIM', 'SIZE', 'USED', 'FREE', 'USE%', 'PODS', 'INODES%'],
    ...fills.map((fill) => [
      fill.namespace,
      fill.claim,
      bytes(fill.capacityBytes),
      bytes(fill.usedBytes),
      bytes(fill.availableBytes),
      fill.sharesFileSystem ? 'shared' : percent(percentagesOf(fill).bytes),
      fill.pods.join(',') || '-',
      percent(percentagesOf(fill).inodes),
    ]),
  ]);
  return fills.some((fill) => fill.sharesFileSystem) ? `${text}\n${SHARED_NOTE}\n` : text;
}

const SHARED_NOTE =
  'A shared volume is a directory on a larger file system. Its size is not enforced, and FREE is that of the file system.';
