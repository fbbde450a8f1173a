// `ordinal status`: is a server running on the data directory, and what does it hold?
import { statfs } from 'node:fs/promises';
import { findObjectsWithFaults, formatTarget } from '../../cluster/faults/inject-faults.ts';
import { readContainerRecord } from '../../cluster/host/container/container-record.ts';
import { dataDirectory, type DataDirectory } from '../../cluster/host/directory/data-directory.ts';
import { readOwnerIfAny } from '../../cluster/host/directory/directory-owner.ts';
import { isRemoteOwner } from '../../cluster/host/directory/owner-record.ts';
import {
  readServerRecord,
  type ServerRecord,
  type StoppingReport,
} from '../../cluster/host/directory/server-record.ts';
import { clusterLocationArguments } from '../../cluster/host/lifecycle/cluster-location.ts';
import { formatHttpStatus, httpStatus } from '../../cluster/host/lifecycle/machine-ports.ts';
import { sudoCommand } from '../../cluster/host/lifecycle/root-cluster.ts';
import { describeWaiting } from '../../cluster/host/lifecycle/stop-report.ts';
import { listLinks } from '../../cluster/multicluster/link/list-links.ts';
import { findCondition } from '../../core/api/meta/conditions.ts';
import { nodes, pods, statefulSets } from '../../core/api/resources.ts';
import { isDiskFull } from '../../core/api/storage/full-disk.ts';
import { systemClock } from '../../core/base/clock.ts';
import { silentLogger } from '../../core/base/logger.ts';
import { createHttpTransport } from '../../core/client/connection/http-transport.ts';
import { loadKubeconfig } from '../../core/client/connection/kubeconfig.ts';
import { createClient } from '../../core/client/create-client.ts';
import { ordinalCommand, quoteForUserShell } from '../../core/shell/printed-commands.ts';
import { statusInContainer } from './container-status.ts';
import { objectCountLines } from './status-lines.ts';

export interface StatusOptions {
  readonly dataDir: string;
  readonly output: 'text' | 'json';
}

/** Prints the state; resolves with exit code 0 when a server runs, 3 when none does. */
export async function status({ dataDir, output }: StatusOptions): Promise<number> {
  const directory = dataDirectory(dataDir);
  const contained = readContainerRecord(directory);
  if (contained) return await statusInContainer(contained, { directory, output });
  const found = readServerRecord(directory);
  if (!found?.alive) {
    reportNone(directory, { wasKilled: found !== undefined, output });
    return 3;
  }
  const { record } = found;
  if (record.stopping) {
    reportStopping(directory, record.stopping, output);
    return 0;
  }
  const counts = await countObjects(directory, record);
  const socksPort = Number(record.options?.['socksPort'] ?? 0);
  const http = record.nodes > 0 ? await httpStatus(record) : undefined;
  if (output === 'json') {
    const { server, kubeconfig, dnsPort, runtime, version } = record;
    const { pid } = record.process;
    const place = { server, kubeconfig, pid, version, dataDir: directory.root };
    const ports = {
      dnsPort,
      ...http,
      registryPort: record.registryPort,
      ...(socksPort === 0 ? {} : { socksPort }),
    };
    printJson({ running: true, ...place, ...ports, runtime, ...counts });
    return 0;
  }
  const lines = [
    `server      ${record.server} (pid ${record.process.pid}, version ${record.version})`,
    `kubeconfig  ${record.kubeconfig}`,
    `dns         127.0.0.1:${record.dnsPort}`,
    ...(http ? [formatHttpStatus(http)] : []),
    ...(record.registryPort ? [`registry    localhost:${record.registryPort}`] : []),
    ...(socksPort === 0 ? [] : [`socks       127.0.0.1:${socksPort}`]),
    `data        ${record.ofRoot?.dataDir ?? directory.root}`,
    `runtime     ${record.runtime}`,
    ...objectCountLines(counts, directory),
  ];
  process.stdout.write(`${lines.join('\n')}\n`);
  return 0;
}

const printJson = (value: object) => process.stdout.write(`${JSON.stringify(value)}\n`);

/** Reports from the server record, because a stopping server's API no longer answers. */
function reportStopping(
  { root }: DataDirectory,
  { pods: left }: StoppingReport,
  output: 'text' | 'json',
): void {
  if (output === 'json') return void printJson({ running: true, dataDir: root, stopping: left });
  const waits = left.length === 0 ? '' : `: ${describeWaiting(left)}`;
  process.stdout.write(`ordinal is stopping in ${quoteForUserShell(root)}${waits}\n`);
}

function reportNone(
  directory: DataDirectory,
  { wasKilled, output }: { wasKilled: boolean; output: 'text' | 'json' },
): void {
  const { root } = directory;
  if (output === 'json') {
    printJson({ running: false, dataDir: root, killed: wasKilled });
    return;
  }
  const owner = readOwnerIfAny(directory);
  const ofRoot = readServerRecord(directory)?.record.ofRoot;
  const up = ofRoot
    ? sudoCommand(ofRoot, 'up')
    : ordinalCommand('up', ...clusterLocationArguments(root));
  const left = isRemoteOwner(owner)
    ? ` here (it is or was last used by a server on ${owner?.host}, in another container or machine)`
    : wasKilled
      ? ` (the last server was killed; run \`${up}\` to resume)`
      : '';
  process.stdout.write(`ordinal is not running in ${quoteForUserShell(root)}${left}\n`);
}

async function hasFullDisk(path: string): Promise<boolean> {
  const stats = await statfs(path).catch(() => undefined);
  if (!stats) return false;
  const { bavail, bsize, files: inodes, ffree: inodesFree } = stats;
  return isDiskFull({ availableBytes: bavail * bsize, inodes, inodesFree });
}

async function countObjects({ kubeconfig, root }: DataDirectory, record: ServerRecord) {
  const transport = createHttpTransport({
    ...loadKubeconfig({ path: kubeconfig }),
    userAgent: 'ordinal-status',
    clock: systemClock,
    logger: silentLogger,
  });
  const client = createClient(transport);
  const [nodeList, podList, setList, found, links] = await Promise.all([
    client.resource(nodes).list(),
    client.resource(pods).list(),
    client.resource(statefulSets).list(),
    findObjectsWithFaults(client),
    listLinks(client),
  ]);
  const broken = found.map(({ target }) => formatTarget(target));
  await transport.close();
  const volumeSizes = nodeList.items.every(
    ({ status }) => !findCondition(status?.conditions, 'ordinal.dev/VolumeSizesAvailable'),
  );
  return {
    nodes: nodeList.items.length,
    statefulSets: setList.items.length,
    pods: podList.items.length,
    volumeSizes,
    ...((await hasFullDisk(record.ofRoot?.dataDir ?? root)) && { isDiskFull: true as const }),
    broken,
    ...(links.length > 0 && { links }),
  };
}
