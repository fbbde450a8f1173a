// `ordinal status` for a cluster in a container: the inner server's status, with the addresses that
// it has on the host.
import type { ContainerRecord } from '../../cluster/host/container/container-record.ts';
import { inspectContainer } from '../../cluster/host/container/container-state.ts';
import {
  type ClusterObjectCounts,
  readStatusInContainer,
  type StatusInContainer,
} from '../../cluster/host/container/inner-status.ts';
import {
  readForwardedPorts,
  type ForwardedPorts,
} from '../../cluster/host/container/port-carrier.ts';
import type { DataDirectory } from '../../cluster/host/directory/data-directory.ts';
import { clusterLocationArguments } from '../../cluster/host/lifecycle/cluster-location.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { ordinalCommand, quoteForUserShell } from '../../core/shell/printed-commands.ts';
import { objectCountLines } from './status-lines.ts';

/** The counterpart of `status` in status.ts. */
export async function statusInContainer(
  record: ContainerRecord,
  { directory, output }: { directory: DataDirectory; output: 'text' | 'json' },
): Promise<number> {
  const print = (json: object, ...lines: readonly string[]) => {
    const place = { dataDir: directory.root, engine: record.engine, container: record.name };
    process.stdout.write(
      `${output === 'json' ? JSON.stringify({ ...json, ...place }) : lines.join('\n')}\n`,
    );
  };
  const up = ordinalCommand('up', '--detach', ...clusterLocationArguments(directory.root));
  const { inner, why } = await look(record);
  if (!inner?.running) {
    const left = record.isStopped ? '' : ` (${why}; run \`${up}\` to resume)`;
    const json = { running: false, killed: !record.isStopped };
    print(json, `ordinal is not running in ${quoteForUserShell(directory.root)}${left}`);
    return 3;
  }
  if (inner.stopping) {
    print(inner, `ordinal is stopping in ${quoteForUserShell(directory.root)}`);
    return 0;
  }
  const { pid: _, ...known } = inner;
  const server = `https://127.0.0.1:${record.port}`;
  const { kubeconfig } = directory;
  const carried = readForwardedPorts(directory);
  const ports = carried && { open: carried.open, closed: carried.closed };
  print(
    { ...known, server, kubeconfig, dnsPort: undefined, mounts: record.mounts, ports },
    `server      ${server} (version ${inner.version})`,
    `kubeconfig  ${kubeconfig}`,
    `container   ${record.name} in ${record.engine}; the data is in the volume of the same name`,
    ...record.mounts.map((path) => `mounted     ${path}`),
    `ports       ${carried ? portsText(carried) : `are not forwarded to this machine; to retry, run: ${up}`}`,
    ...(record.registryPort ? [`registry    localhost:${record.registryPort}`] : []),
    `runtime     ${inner.runtime}`,
    ...objectCountLines(inner as ClusterObjectCounts, directory),
  );
  return 0;
}

async function look(record: ContainerRecord): Promise<{ inner?: StatusInContainer; why: string }> {
  try {
    const { engine, status } = await inspectContainer(record);
    if (status !== 'running') return { why: `its container is ${status}` };
    return { inner: await readStatusInContainer(engine, record), why: 'its server is down' };
  } catch (error) {
    if (error instanceof OrdinalError && error.code === 'ORD_NO_ENGINE')
      return { why: error.message };
    throw error;
  }
}

function portsText({ open, closed }: ForwardedPorts): string {
  const others = Object.entries(closed).map(
    ([address, code]) => `${address} is not forwarded (${code})`,
  );
  return [...open, ...others].join(', ') || 'none';
}
