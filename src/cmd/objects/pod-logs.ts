// `ordinal logs POD`: prints the log of a container, or those of the pods with given labels.
import { systemClock } from '../../core/base/clock.ts';
import { errorMessage } from '../../core/base/errors.ts';
import { followLog } from '../../core/client/follow-log.ts';
import type { ClusterOptions, OpenCluster } from '../../core/client/open-cluster.ts';
import { openLog, type ContainerName } from '../../core/client/pod-streams.ts';
import { chooseContainer, chooseContainers } from '../../tools/objects/choose-container.ts';
import { argumentError } from '../../tools/objects/select-objects.ts';
import { reachCluster } from '../reach-cluster.ts';
import { printNote, write } from './output.ts';

export interface PodLogOptions extends ClusterOptions {
  readonly container?: string;
  readonly selector?: string;
  readonly follow: boolean;
  readonly previous?: boolean;
  readonly tail?: number;
}

/** Each pod that is followed holds a connection to the API server. */
const FOLLOWED_MAX = 50;
/** A longer line is passed on in parts, because a program may never print a newline. */
const LINE_BYTES_MAX = 2 ** 20;

export async function printPodLog(pod: string, options: PodLogOptions): Promise<void> {
  const cluster = await reachCluster(options);
  const container = await chooseContainer(cluster, pod, { ...options, onDefault: printNote });
  for await (const piece of await logOf(cluster, container, options)) await write(piece);
}

/** Each line begins with the name of its pod. A pod without a log does not hide the others. */
export async function printSelectedLogs(selector: string, options: PodLogOptions): Promise<void> {
  const cluster = await reachCluster(options);
  const containers = await chooseContainers(cluster, selector, {
    ...options,
    onDefault: printNote,
  });
  if (containers.length === 0) printNote(`No resources found in ${cluster.namespace} namespace.`);
  if (options.follow && containers.length > FOLLOWED_MAX) {
    throw argumentError(
      `${containers.length} pods have these labels, and -f follows at most ${FOLLOWED_MAX}`,
      'add a label to the selector',
    );
  }
  const print = async (container: ContainerName) => {
    try {
      await printPrefixed(await logOf(cluster, container, options), `[${container.pod}] `);
    } catch (error) {
      printNote(`${container.pod}: ${errorMessage(error)}`);
      process.exitCode = 1;
    }
  };
  if (options.follow) await Promise.all(containers.map(print));
  else for (const container of containers) await print(container);
}

async function logOf(
  { connection }: OpenCluster,
  container: ContainerName,
  { follow, previous = false, tail }: PodLogOptions,
): Promise<AsyncIterable<Buffer>> {
  const open = (query: Record<string, string>) => openLog(connection, { ...container, query });
  if (follow && !previous) return followLog(open, { tail, clock: systemClock });
  return await open({
    previous: `${previous}`,
    ...(tail !== undefined && { tailLines: `${tail}` }),
  });
}

/** Writes only whole lines, so that those of several pods do not mix. */
async function printPrefixed(log: AsyncIterable<Buffer>, prefix: string): Promise<void> {
  const print = (lines: readonly string[]) =>
    write(Buffer.from(lines.map((line) => `${prefix}${line}\n`).join(''), 'latin1'));
  let begun = '';
  for await (const piece of log) {
    const lines = (begun + piece.toString('latin1')).split('\n');
    begun = (lines.at(-1) ?? '').length > LINE_BYTES_MAX ? '' : (lines.pop() ?? '');
    await print(lines);
  }
  if (begun !== '') await print([begun]);
}
