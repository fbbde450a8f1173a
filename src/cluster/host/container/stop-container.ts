// Stops and removes a cluster's container and its volume.
import { writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { OrdinalError } from '../../../core/base/errors.ts';
import { replaceCommands } from '../../../core/base/pure/command.ts';
import { ordinalCommand } from '../../../core/shell/printed-commands.ts';
import type { DataDirectory } from '../directory/data-directory.ts';
import { clusterLocationArguments } from '../lifecycle/cluster-location.ts';
import { writeContainerRecord, type ContainerRecord } from './container-record.ts';
import { containerState, execArguments } from './container-state.ts';
import {
  tryEngineCommand,
  exitCodeOf,
  spawnEngineCommand,
  runEngineCommand,
  type ContainerEngine,
} from './engine.ts';
import { stopPortForwarder } from './port-carrier.ts';

export interface StopOptions {
  readonly directory: DataDirectory;
  /** Skips the grace periods of pods. */
  readonly now: boolean;
  /** Makes `down` in the container report which volumes are deleted. */
  readonly wipe?: boolean;
}

const LOG_LINES_KEPT = 10_000;

/**
 * Stops the pods and the server as `down` does, and removes the container. Returns false if it was
 * not running.
 */
export async function stopContainer(
  engine: ContainerEngine,
  record: ContainerRecord,
  options: StopOptions,
): Promise<boolean> {
  const { directory } = options;
  const { status } = await containerState(engine, record.name);
  writeContainerRecord(directory, { ...record, isStopped: true });
  if (status === 'running') await stopPods(engine, record, options);
  if (status !== 'absent') {
    const log = await tryEngineCommand(engine, ['logs', `--tail=${LOG_LINES_KEPT}`, record.name]);
    if (log.isDone) writeFileSync(directory.logFile, log.stderr, { mode: 0o600 });
    await runEngineCommand(engine, ['rm', '--force', record.name]);
  }
  await stopPortForwarder(directory);
  return status === 'running';
}

/**
 * Runs `down` in the container. That command reports the pods that it waits for. Any remaining
 * processes are killed with the container.
 */
export async function stopPods(
  engine: ContainerEngine,
  record: ContainerRecord,
  { directory, now, wipe }: StopOptions,
): Promise<void> {
  const down = execArguments(record, [
    'down',
    ...(now ? ['--now'] : []),
    ...(wipe ? ['--wipe'] : []),
  ]);
  const child = spawnEngineCommand(engine, down, ['ignore', 'ignore', 'pipe']);
  const hurry = ordinalCommand('down', '--now', ...clusterLocationArguments(directory.root));
  const say = (line: string) => {
    process.stderr.write(
      `${replaceCommands(line, ({ args }) => (args.includes('--now') ? hurry : undefined))}\n`,
    );
  };
  if (child.stderr) createInterface({ input: child.stderr }).on('line', say);
  await exitCodeOf(child);
}

/** Throws OrdinalError `ORD_ENGINE`. */
export async function removeVolume(
  engine: ContainerEngine,
  { name }: ContainerRecord,
): Promise<void> {
  const { isDone, stderr } = await tryEngineCommand(engine, ['volume', 'rm', name]);
  if (isDone || /no such/i.test(stderr)) return;
  throw new OrdinalError('ORD_ENGINE', `cannot remove the volume ${name}: ${stderr.trim()}`);
}
