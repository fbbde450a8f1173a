// The capacity and system information of this machine, for the Node object.
import { readFileSync } from 'node:fs';
import { readFile, statfs } from 'node:fs/promises';
import os from 'node:os';
import type { NodeSystemInfo } from '../../core/api/generated/types.ts';
import type { FreeSpace } from './plan/node-pressure.ts';
import type { ContainerRuntime } from './runtime/runtime.ts';

/** As upstream's default `maxPods`. */
const PODS_MAX = 110;

/** The size and free space of the file system that holds a directory. */
export async function diskSpace(directory: string): Promise<FreeSpace> {
  const { blocks, bavail, bsize } = await statfs(directory);
  return { totalBytes: blocks * bsize, freeBytes: bavail * bsize };
}

/** The memory that is still available to programs, including swap. */
export async function memorySpace(): Promise<FreeSpace> {
  const text = await readFile('/proc/meminfo', 'utf8').catch(() => '');
  const bytesOf = (name: string) => {
    const kibibytes = new RegExp(`^${name}: +(\\d+) kB$`, 'm').exec(text)?.[1];
    return kibibytes === undefined ? undefined : Number(kibibytes) * 1024;
  };
  const freeBytes = (bytesOf('MemAvailable') ?? os.freemem()) + (bytesOf('SwapFree') ?? 0);
  return { totalBytes: os.totalmem(), freeBytes };
}

/** Capacity of the node; `stateDir` tells which file system its pods live on. */
export async function machineCapacity(stateDir: string): Promise<Record<string, string>> {
  const { totalBytes } = await diskSpace(stateDir);
  return {
    cpu: String(os.availableParallelism()),
    memory: `${Math.floor(os.totalmem() / 1024)}Ki`,
    'ephemeral-storage': `${Math.floor(totalBytes / 1024)}Ki`,
    pods: String(PODS_MAX),
  };
}

function firstLine(path: string): string {
  try {
    return readFileSync(path, 'utf8').split('\n')[0] ?? '';
  } catch {
    return '';
  }
}

function osImage(): string {
  try {
    const text = readFileSync('/etc/os-release', 'utf8');
    const name = /^PRETTY_NAME="?(.*?)"?$/m.exec(text)?.[1];
    if (name !== undefined) return name;
  } catch {
    // Systems without /etc/os-release use the fallback below.
  }
  return `${os.type()} ${os.release()}`;
}

/** Processor architecture as Kubernetes calls it. */
function architecture(): string {
  return { x64: 'amd64', ia32: '386' }[os.arch() as 'x64' | 'ia32'] ?? os.arch();
}

/** `version` is the kubelet's, such as `v1.36.0`. */
export function nodeInfo(
  version: string,
  runtime: ContainerRuntime,
  imageVolumes?: 'ignore' | 'anonymous',
): NodeSystemInfo {
  // The tools read from it whether an image's volume covers a mount, as it does with containerd.
  const build = imageVolumes === 'anonymous' ? '.image-volumes' : '';
  const machineID = firstLine('/etc/machine-id');
  return {
    machineID,
    systemUUID: firstLine('/sys/class/dmi/id/product_uuid') || machineID,
    bootID: firstLine('/proc/sys/kernel/random/boot_id'),
    kernelVersion: os.release(),
    osImage: osImage(),
    containerRuntimeVersion: `${runtime.name}://${version.replace(/^v/, '')}${build}`,
    kubeletVersion: version,
    kubeProxyVersion: '',
    operatingSystem: os.platform(),
    architecture: architecture(),
  };
}
