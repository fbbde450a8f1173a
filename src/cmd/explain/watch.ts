// `ordinal watch`: a line for each thing that happens, until Ctrl-C.
import { openCluster } from '../../cluster/host/connection/open-cluster.ts';
import { systemClock } from '../../core/base/clock.ts';
import { systemRandom } from '../../core/base/random.ts';
import { terminalLine } from '../../core/base/terminal-text.ts';
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import type { ClusterEvent } from '../../tools/explain/plan/events/cluster-event.ts';
import { watch as follow } from '../../tools/explain/watch.ts';
import type { WhyOptions } from '../../tools/explain/why.ts';
import { chosenWriter } from '../chosen-cluster.ts';
import { untilInterrupted } from '../until-interrupted.ts';
import { findObject, parseObjectArgument } from './named-object.ts';

export interface WatchCommandOptions extends ClusterOptions {
  readonly allNamespaces: boolean;
  readonly output: 'text' | 'json';
}

/** Takes the arguments of `ordinal why`. The named object need not exist yet. */
export async function watch(words: readonly string[], options: WatchCommandOptions): Promise<void> {
  const named = parseObjectArgument(words);
  const { client, namespace } = openCluster(options);
  const object = typeof named === 'string' ? await findObject(client, named, namespace) : named;
  const { allNamespaces } = options;
  const what = object ? [object.kind.toLowerCase(), object.name ?? 'objects'].join(' ') : 'all';
  const where = allNamespaces ? 'all namespaces' : `namespace ${namespace}`;
  // Stops when the reader has closed the pipe, as `head` and `grep -m` do.
  process.stdout.once('error', () => process.exit());
  await follow(client, {
    clock: systemClock,
    random: systemRandom,
    signal: untilInterrupted(),
    ...(allNamespaces ? {} : { namespace }),
    begun(unread) {
      const blind =
        unread.length > 0 ? `; you have no permission to read ${unread.join(', ')}` : '';
      process.stderr.write(
        `${terminalLine(`watching ${what} in ${where}, until Ctrl-C${blind}`)}\n`,
      );
    },
    tell(clusterEvent, atMs) {
      if (concerns(clusterEvent, object))
        process.stdout.write(`${lineOf(clusterEvent, atMs, options)}\n`);
    },
  });
}

function concerns({ object, owners }: ClusterEvent, wanted: WhyOptions['object']): boolean {
  if (!wanted || object === '') return true;
  const { kind, name } = wanted;
  return [object, ...owners].some((key) =>
    name === undefined ? key.startsWith(`${kind}/`) : key === `${kind}/${name}`,
  );
}

function lineOf(clusterEvent: ClusterEvent, atMs: number, options: WatchCommandOptions): string {
  if (options.output === 'text') return eventLine(clusterEvent, atMs, options.allNamespaces);
  return JSON.stringify({ time: new Date(atMs).toISOString(), ...clusterEvent });
}

export function eventLine(clusterEvent: ClusterEvent, atMs: number, withNamespace = false): string {
  const time = new Date(atMs);
  const { namespace, message, isTrouble } = clusterEvent;
  const place = withNamespace && namespace !== '' ? `${namespace}: ` : '';
  // Show tenths of a second, because a whole set can start in less than a second.
  const clock = `${time.toTimeString().slice(0, 8)}.${Math.floor(time.getMilliseconds() / 100)}`;
  return terminalLine(
    `${clock} ${isTrouble ? '!' : ' '} ${place}${chosenWriter().message(message)}`,
  );
}
