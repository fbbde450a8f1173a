// Creates the nodes of a cluster with their container runtimes, for the server and for `down`.
import { existsSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../../../core/base/clock.ts';
import type { Logger } from '../../../core/base/logger.ts';
import { systemRandom } from '../../../core/base/random.ts';
import { readDirectoryOrEmpty } from '../../../core/base/read-or-empty.ts';
import type { EmbeddedNode, PodNetworkLink } from '../../embedded/machines.ts';
import { addressPlan, type AddressPlan } from '../../node/runtime/cluster-network.ts';
import { commandRunner } from '../../node/runtime/command-runner.ts';
import {
  recordedLoopbackNetwork,
  reserveLoopbackNetwork,
} from '../../node/runtime/process/loopback-network.ts';
import { dnsFile } from '../../node/runtime/process/pod-programs.ts';
import { hostsFolder } from '../../node/runtime/process/resolver-variables.ts';
import { runningPods } from '../../node/runtime/records.ts';
import type { ContainerRuntime } from '../../node/runtime/runtime.ts';
import { clusterAddressPlan } from '../../node/runtime/sandbox/cluster-namespace.ts';
import {
  partitionedKubeletAddress,
  partitionNodePods,
  healNodePartition,
} from '../../node/runtime/sandbox/cut-off.ts';
import type { DataDirectory } from '../directory/data-directory.ts';
import { protectKubeletDirectory } from '../directory/protect-directory.ts';
import { fallbackWorksInPvc, worksInMachineRoot } from '../directory/working-directories.ts';
import { provideResolver } from '../resolver/provide-resolver.ts';
import type { RuntimeChoice, ServeOptions } from './serve-options.ts';

/**
 * Reserves loopback addresses for pods that run as plain processes. Call this before a server
 * creates its nodes. Returns a function that releases the addresses.
 */
export async function reserveAddresses(
  { runtime }: Pick<ServeOptions, 'runtime'>,
  { runtime: runtimeDir }: DataDirectory,
): Promise<() => void> {
  // Sandboxed pods need no reservation, because they are not in the host's network namespace.
  if (runtime.name !== 'process') return () => {};
  const running = readDirectoryOrEmpty(runtimeDir).flatMap((node) =>
    runningPods(join(runtimeDir, node)),
  );
  const runningAddresses = running.map(({ ip }) => ip);
  return await reserveLoopbackNetwork({ runtimeDir, runningAddresses, random: systemRandom });
}

/** The nodes of this server with their runtimes (not started). */
export async function createNodes(
  options: Pick<ServeOptions, 'nodes' | 'runtime'>,
  directory: DataDirectory,
  logger: Logger,
): Promise<EmbeddedNode[]> {
  const nodes: EmbeddedNode[] = [];
  const plan =
    options.runtime.name === 'process'
      ? addressPlan(recordedLoopbackNetwork(directory.runtime))
      : clusterAddressPlan(directory.runtime);
  const resolver =
    options.runtime.name === 'process' && options.nodes > 0
      ? await provideResolver(hostsFolder(directory.runtime), (error) =>
          logger.warn('cannot provide the resolver for the names of pods', { error }),
        )
      : undefined;
  for (let index = 0; index < options.nodes; index++) {
    const name = `ordinal-${index}`;
    const stateDir = join(directory.nodes, name);
    protectKubeletDirectory(stateDir);
    const node = { index, name, plan, directory, logger, resolver };
    const runtime = await createRuntime(options.runtime, node);
    if (!runtime) break;
    const address = plan.nodeAddress(index);
    const podCable = runtime.name === 'sandbox' ? podCableOf(plan, index) : undefined;
    nodes.push({ name, runtime, stateDir, address, podCable });
  }
  return nodes;
}

/** The pod network link of a node. The server must run in the cluster namespace. */
function podCableOf(plan: AddressPlan, index: number): PodNetworkLink {
  const runner = commandRunner();
  return {
    agentAddress: partitionedKubeletAddress(plan, index),
    cut: () => partitionNodePods(runner, plan, index),
    plugIn: () => healNodePartition(runner, plan, index),
  };
}

async function createRuntime(
  choice: RuntimeChoice,
  node: {
    index: number;
    name: string;
    plan: AddressPlan;
    directory: DataDirectory;
    logger: Logger;
    resolver: string | undefined;
  },
): Promise<ContainerRuntime | undefined> {
  const { index, name, plan, directory, logger } = node;
  const stateDir = join(directory.runtime, name);
  const base = { stateDir, nodeIndex: index, clock: systemClock, random: systemRandom, logger };
  switch (choice.name) {
    case 'none':
      return undefined;
    case 'process': {
      const { createProcessRuntime } =
        await import('../../node/runtime/process/process-runtime.ts');
      return createProcessRuntime({
        ...base,
        podNetwork: plan.podNetwork,
        dnsFile: dnsFile(directory.runtime),
        hostsFolder: hostsFolder(directory.runtime),
        resolver: node.resolver,
        worksInMachineRoot: worksInMachineRoot(directory),
      });
    }
    case 'sandbox': {
      const { createSandboxRuntime } =
        await import('../../node/runtime/sandbox/sandbox-runtime.ts');
      return createSandboxRuntime({
        ...base,
        abilities: choice.abilities,
        namespaceDir: directory.runtime,
        hiddenPaths: [directory.root, ...sharedPlace(directory.images)],
        fallbackWorksInPvc: fallbackWorksInPvc(directory),
      });
    }
  }
}

/** Resolves a symlink to a shared folder, which may have been deleted. */
function sharedPlace(path: string): readonly string[] {
  return existsSync(path) ? [realpathSync(path)] : [];
}
