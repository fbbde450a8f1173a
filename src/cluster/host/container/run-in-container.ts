// Runs the commands that need the files or the network of a cluster inside its container.
import { once } from 'node:events';
import { existsSync, realpathSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { OrdinalError } from '../../../core/base/errors.ts';
import { systemRandom } from '../../../core/base/random.ts';
import { quotedOrdinal } from '../../../core/shell/printed-commands.ts';
import { dataDirectory } from '../directory/data-directory.ts';
import { assertNoFileName, saveFromEngine } from '../image/engine-image.ts';
import { clusterLocationArguments } from '../lifecycle/cluster-location.ts';
import { mountedAt } from './container-options.ts';
import { readContainerRecord, type ContainerRecord } from './container-record.ts';
import { execArguments, inspectContainer } from './container-state.ts';
import {
  tryEngineCommand,
  exitCodeOf,
  spawnEngineCommand,
  runEngineCommand,
  type ContainerEngine,
} from './engine.ts';

interface Running {
  readonly engine: ContainerEngine;
  readonly record: ContainerRecord;
}

/**
 * Undefined for a cluster that runs directly on the host. Throws OrdinalError `ORD_NOT_RUNNING`.
 */
async function runningContainer(dataDir: string): Promise<Running | undefined> {
  const directory = dataDirectory(dataDir);
  const record = readContainerRecord(directory);
  if (!record) return undefined;
  const { engine, isRunning } = await inspectContainer(record);
  if (isRunning) return { engine, record };
  throw new OrdinalError('ORD_NOT_RUNNING', 'the container of this cluster is not running', {
    action: `start it: ${quotedOrdinal('up', '--detach', ...clusterLocationArguments(directory.root))}`,
  });
}

/** For a cluster in a container: runs `ordinal WORDS` there, and exits with its exit code. */
export async function runInContainer(dataDir: string, words: readonly string[]): Promise<void> {
  const running = await runningContainer(dataDir);
  if (running) process.exit(await execute(running, words));
}

/** Runs `ordinal image load` in the cluster's container, with files and images from the host. */
export async function loadImagesInContainer(
  dataDir: string,
  { sources, tag }: { sources: readonly string[]; tag: string | undefined },
): Promise<void> {
  const running = await runningContainer(dataDir);
  if (!running) return;
  const load = ['image', 'load', ...(tag === undefined ? [] : [`--tag=${tag}`]), '--'];
  for (const source of sources) {
    const code = await loadSource(running, { source, load });
    if (code !== 0) process.exit(code);
  }
  process.exit(0);
}

/**
 * Runs `ordinal logs` in the cluster's container. The log of a removed container is in the data
 * directory.
 */
export async function showLogsInContainer(
  dataDir: string,
  { follow, tail }: { follow: boolean; tail?: number },
): Promise<void> {
  const record = readContainerRecord(dataDirectory(dataDir));
  if (!record || record.isStopped) return;
  const { engine } = await inspectContainer(record);
  const how = [...(follow ? ['--follow'] : []), ...(tail === undefined ? [] : [`--tail=${tail}`])];
  process.exit(
    await exitCodeOf(spawnEngineCommand(engine, ['logs', ...how, record.name], ['ignore', 1, 1])),
  );
}

function execute({ engine, record }: Running, words: readonly string[]): Promise<number> {
  const here = mountedAt(process.cwd(), record.mounts);
  const isTerminal = process.stdin.isTTY && process.stdout.isTTY && !words.includes('load');
  const how = [
    '--interactive',
    ...(isTerminal ? ['--tty'] : []),
    ...(here ? [`--workdir=${here}`] : []),
  ];
  return exitCodeOf(spawnEngineCommand(engine, execArguments(record, words, how)));
}

async function loadSource(
  running: Running,
  { source, load }: { source: string; load: readonly string[] },
): Promise<number> {
  const { engine, record } = running;
  if (source === '-') return await execute(running, [...load, source]);
  if (existsSync(source)) {
    // The copy keeps the file name, because an unnamed image is named after its file.
    const folder = `/var/tmp/load-${systemRandom.uuid()}`;
    const copy = `${folder}/${basename(resolve(source))}`;
    await runEngineCommand(engine, ['exec', record.name, 'mkdir', '-p', folder]);
    try {
      const code = await exitCodeOf(
        spawnEngineCommand(engine, ['cp', realpathSync(source), `${record.name}:${copy}`]),
      );
      return code === 0 ? await execute(running, [...load, copy]) : code;
    } finally {
      await tryEngineCommand(engine, ['exec', record.name, 'rm', '-rf', folder]);
    }
  }
  assertNoFileName(source);
  return await saveFromEngine(source, {
    signal: new AbortController().signal,
    find: async () => undefined,
    async read(archive) {
      // A container engine that lacks the image writes nothing. Throwing makes the caller try the
      // next engine.
      await once(archive, 'readable');
      if (archive.readableLength === 0) throw new Error('the archive is empty');
      const args = execArguments(record, [...load, '-'], ['--interactive']);
      const child = spawnEngineCommand(engine, args, ['pipe', 'inherit', 'inherit']);
      if (child.stdin) archive.pipe(child.stdin).on('error', () => archive.destroy());
      return await exitCodeOf(child);
    },
  });
}
