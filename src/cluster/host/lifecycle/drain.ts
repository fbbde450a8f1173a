// Stops the pods that still run after a server was killed, from inside their namespace.
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Pod } from '../../../core/api/generated/types.ts';
import { pods } from '../../../core/api/resources.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { silentLogger } from '../../../core/base/logger.ts';
import { listObjects } from '../../apiserver/registry/object-store.ts';
import { withToolPath } from '../../node/runtime/command-runner.ts';
import {
  clusterNamespaceCommand,
  clusterNamespaceHolder,
} from '../../node/runtime/sandbox/cluster-namespace.ts';
import { probeSandbox } from '../../node/runtime/sandbox/probe-sandbox.ts';
import { dataDirectory, type DataDirectory } from '../directory/data-directory.ts';
import type { ServerRecord } from '../directory/server-record.ts';
import { nodesOnDisk } from './absent-nodes.ts';
import { markStoredPodsForShutdown } from './announce-shutdown.ts';
import { createNodes } from './create-nodes.ts';
import { surviveFullDisk } from './full-disk.ts';
import type { RuntimeChoice } from './serve-options.ts';
import { stopPods } from './stop-pods.ts';

/** Name of the environment variable that carries the number of nodes to the inner command. */
const NODES_ENVIRONMENT = 'ORDINAL_DRAIN_NODES';

export interface DrainOptions {
  readonly record: ServerRecord;
  /** Without grace periods. */
  readonly now: boolean;
}

/**
 * Stops the pods that a killed server left running. The caller must own the data directory
 * (directory-owner.ts).
 */
export async function stopLeftoverPods(
  directory: DataDirectory,
  { record, now }: DrainOptions,
): Promise<void> {
  if (record.runtime === 'none') return;
  if (record.runtime === 'process') {
    return await drain(directory, { nodes: record.nodes, runtime: { name: 'process' }, now });
  }
  if (!clusterNamespaceHolder(directory.runtime)) return;
  const { rootless } = await probeSandbox({ scratchDir: directory.root });
  const program = [process.execPath, ...process.execArgv, process.argv[1] ?? ''];
  const words = ['drain', '--data-dir', directory.root, ...(now ? ['--now'] : [])];
  const { command, args } = clusterNamespaceCommand({
    stateDir: directory.runtime,
    rootless,
    argv: [...program, ...words],
    cwd: '/',
  });
  const env = { ...withToolPath(process.env), [NODES_ENVIRONMENT]: String(record.nodes) };
  const child = spawn(command, args, { stdio: 'inherit', env });
  const code = await new Promise((resolve) => child.once('exit', resolve));
  if (code !== 0) throw new OrdinalError('ORD_DRAIN', 'the remaining pods could not be stopped');
}

/** `ordinal drain`, inside the namespace. */
export async function drainCommand(dataDir: string, now: boolean): Promise<void> {
  const directory = dataDirectory(dataDir);
  const abilities = await probeSandbox({ scratchDir: directory.root });
  const nodes = Number(process.env[NODES_ENVIRONMENT] ?? '1');
  await drain(directory, { nodes, runtime: { name: 'sandbox', abilities }, now });
}

async function drain(
  directory: DataDirectory,
  { nodes, runtime, now }: { nodes: number; runtime: RuntimeChoice; now: boolean },
): Promise<void> {
  // Tolerates a full disk, which may be the reason why the user is stopping the cluster.
  surviveFullDisk(silentLogger);
  // Include the nodes on disk, because an earlier server may have run more nodes than the last
  // server.
  const all = Math.max(nodes, nodesOnDisk(directory));
  const left = await createNodes({ nodes: all, runtime }, directory, silentLogger);
  const known = await storedPods(directory);
  const hurry = now ? AbortSignal.abort() : undefined;
  await stopPods({ nodes: left, pods: known, logger: silentLogger, hurry });
}

/**
 * Reads the Pod objects from the store for their grace periods and hooks, and marks them with the
 * shutdown reason. If the store cannot be opened, the pods are stopped anyway.
 */
async function storedPods({ store: path }: DataDirectory): Promise<readonly Pod[]> {
  if (!existsSync(join(path, 'store.mdb'))) return [];
  const { createDiskStore } = await import('../../storage/disk-store.ts');
  const store = createDiskStore({ directory: path });
  try {
    await store.start();
    const items = listObjects<Pod>(store, pods, '');
    await markStoredPodsForShutdown(items, { store, logger: silentLogger });
    return items;
  } catch {
    return [];
  } finally {
    await store.stop().catch(() => {});
  }
}
