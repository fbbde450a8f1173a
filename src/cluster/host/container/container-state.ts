// Reads the state of a cluster's container from the container engine, and builds the `ordinal`
// commands that run in the container.
import { OrdinalError } from '../../../core/base/errors.ts';
import type { ContainerRecord } from './container-record.ts';
import { tryEngineCommand, findEngine, type ContainerEngine } from './engine.ts';

export interface ContainerState {
  /**
   * The container engine's status, such as `running`, `exited` or `paused`, or `absent` if the
   * container does not exist.
   */
  readonly status: string;
  readonly restarts: number;
}

export async function containerState(
  engine: ContainerEngine,
  name: string,
): Promise<ContainerState> {
  const format = '--format={{.State.Status}} {{.RestartCount}}';
  const { isDone, stdout, stderr } = await tryEngineCommand(engine, [
    'container',
    'inspect',
    format,
    name,
  ]);
  if (!isDone && /no such/i.test(stderr)) return { status: 'absent', restarts: 0 };
  if (!isDone) throw new OrdinalError('ORD_ENGINE', `${engine.command} failed: ${stderr.trim()}`);
  const [status = '', restarts] = stdout.trim().split(' ');
  return { status, restarts: Number(restarts) };
}

/** Finds the container engine and the container's status. Throws OrdinalError `ORD_NO_ENGINE`. */
export async function inspectContainer(record: ContainerRecord) {
  const engine = await findEngine([record.engine]);
  const { status } = await containerState(engine, record.name);
  return { engine, status, isRunning: status === 'running' && !record.isStopped };
}

/** Arguments of the engine for `ordinal WORDS` in the container; `how` are options of `exec`. */
export function execArguments(
  { name }: ContainerRecord,
  words: readonly string[],
  how: readonly string[] = [],
): string[] {
  return ['exec', ...how, name, 'ordinal', ...words];
}
