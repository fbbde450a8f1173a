// What the runtime keeps on disk about pods and containers, and where. Everything else (running or
// not, pid, exit code, times) is derived from the files that the shim writes (shim.ts).
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readRecord, writeRecord } from './disk-record.ts';
import { isAlive, readIdentity } from './process-identity.ts';
import type { ContainerConfig, PodSandboxConfig } from './runtime.ts';

export interface PodRecord {
  readonly id: string;
  readonly config: PodSandboxConfig;
  readonly ip: string;
  /**
   * With `hostNetwork`, the file of the node's network namespace. Absent for the server's
   * namespace.
   */
  readonly nodeNetwork?: string | undefined;
  readonly createdAtMs: number;
  /** After a crash, a pod in `creating` is incomplete and must be torn down. */
  readonly phase: 'creating' | 'ready' | 'stopped';
}

/** How a container ended. */
export interface ContainerOutcome {
  readonly exitCode: number;
  readonly reason: string;
  readonly message: string | undefined;
  readonly finishedAtMs: number;
}

export interface ContainerRecord {
  readonly id: string;
  readonly sandboxId: string;
  readonly config: ContainerConfig;
  readonly createdAtMs: number;
  /** The cgroups that were created for the container, and are deleted with it. */
  readonly cgroups: readonly string[];
  /** Written when its end has been noticed. */
  readonly outcome: ContainerOutcome | undefined;
  /** Its processes are stopped with SIGSTOP. */
  readonly frozen?: boolean;
}

// Termination is recorded in a separate file, because replacing the record would be several times
// slower.

/** Undefined if the record is missing or torn. */
export function readPodRecord(dir: string): PodRecord | undefined {
  const pod = readRecord<PodRecord>(join(dir, 'pod.json'));
  return pod && existsSync(join(dir, 'stopped')) ? { ...pod, phase: 'stopped' } : pod;
}

export function recordStop(dir: string): void {
  writeFileSync(join(dir, 'stopped'), '');
}

/** Undefined if the record is missing or torn. */
export function readContainerRecord(dir: string): ContainerRecord | undefined {
  const container = readRecord<ContainerRecord>(join(dir, 'container.json'));
  if (!container || container.outcome) return container;
  return { ...container, outcome: readRecord<ContainerOutcome>(join(dir, 'outcome.json')) };
}

export function recordOutcome(dir: string, outcome: ContainerOutcome): void {
  writeRecord(join(dir, 'outcome.json'), outcome);
}

/** Shortens an ID for socket paths and device names, whose length is limited. */
export const shortId = (id: string) => id.slice(0, 12);

/** Directory of pod `id` under the runtime's state directory. */
export function podDirectory(stateDir: string, id: string): string {
  return join(stateDir, 'p', id);
}

/** Directory of container `id` under the runtime's state directory. */
export function containerDirectory(stateDir: string, id: string): string {
  return join(stateDir, 'c', shortId(id));
}

/** The pods in the runtime's state directory that have at least one running container. */
export function runningPods(stateDir: string): PodRecord[] {
  const parent = join(stateDir, 'c');
  const podIds = (existsSync(parent) ? readdirSync(parent) : [])
    .map((id) => containerDirectory(stateDir, id))
    .filter((dir) => ['shim', 'init'].some((name) => isAlive(readIdentity(join(dir, name)))))
    .flatMap((dir) => readContainerRecord(dir)?.sandboxId ?? []);
  return [...new Set(podIds)].flatMap((id) => readPodRecord(podDirectory(stateDir, id)) ?? []);
}
