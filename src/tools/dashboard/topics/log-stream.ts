// The logs of all members of a workload as one stream. It follows new pods and restarted
// containers, and resumes where it was when a connection breaks.
import type { ContainerStatus, Pod } from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import { sleep } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { ReadLogOptions } from '../../../core/client/pod-streams.ts';
import type { LogBatch, LogLine, LogQuery } from '../protocol.ts';
import { podsInOrder } from '../views/workload-view.ts';
import { runOnEachChange, type ChangeSource, type Channel } from './topic.ts';

/** Each container needs its own connection. */
const CONTAINERS_MAX = 50;
/** The lines that are read from before the page was opened, shared among the containers. */
const TAIL_LINES = 15_000;
/** The maximum number of lines that wait to be sent. */
const LINES_MAX = 20_000;
const BATCH_MS = 100;
const RETRY_MS = 1000;

export interface LogSources extends ChangeSource {
  readonly pods: () => readonly Pod[];
  readonly read: (reading: ReadLogOptions) => Promise<void>;
  readonly query: Pick<LogQuery, 'previous' | 'pod' | 'container'>;
}

interface Source {
  readonly pod: Pod;
  readonly status: ContainerStatus;
}

interface Stream {
  readonly sources: LogSources;
  readonly signal: AbortSignal;
  /** By the pod's UID and the container's name, as are the next two. */
  current: ReadonlyMap<string, Source>;
  readonly notes: Map<string, string>;
  /** The log of each previous container. It is replaced at the next crash. */
  readonly previous: Map<string, readonly LogLine[]>;
  /** The containers whose log has been asked for, and has answered. */
  readonly answered: Set<string>;
  /** By name, the UID of the pod that has written the last line. */
  readonly writers: Map<string, string>;
  /** The lines that were not sent yet. */
  lines: LogLine[];
  isFirst: boolean;
}

export async function streamLogs(sources: LogSources, channel: Channel<LogBatch>): Promise<void> {
  const { signal } = channel;
  const maps = { current: new Map(), notes: new Map(), previous: new Map(), writers: new Map() };
  const stream: Stream = {
    sources,
    signal,
    ...maps,
    answered: new Set(),
    lines: [],
    isFirst: true,
  };
  const followed = new Set<string>();
  let choices: Pick<LogBatch, 'pods' | 'containers'> = { pods: [], containers: [] };
  const following = runOnEachChange(sources, signal, async () => {
    const pods = podsInOrder(sources.pods());
    const specs = pods.flatMap(({ spec }) => [
      ...(spec?.containers ?? []),
      ...(spec?.initContainers ?? []),
    ]);
    choices = { pods: pods.map(nameOf), containers: [...new Set(specs.map(({ name }) => name))] };
    const all = sourcesOf(pods, sources.query);
    stream.current = new Map(all.slice(0, CONTAINERS_MAX));
    if (all.length <= CONTAINERS_MAX) stream.notes.delete('many');
    else
      stream.notes.set(
        'many',
        `These are the first ${CONTAINERS_MAX} of ${all.length} containers. Choose a pod to see another.`,
      );
    for (const key of stream.current.keys()) {
      if (followed.has(key)) continue;
      followed.add(key);
      void follow(key, stream).finally(() => followed.delete(key));
    }
    return BATCH_MS;
  });
  let said: string | undefined;
  while (!signal.aborted) {
    const { isFirst, lines, previous, current } = stream;
    const isWhole = isFirst && sources.query.previous;
    const none =
      sources.query.previous && current.size === 0 ? ['No container has restarted.'] : [];
    const isLoading = [...current.keys()].some((key) => !stream.answered.has(key));
    const about = { ...choices, isLoading, notes: [...new Set(stream.notes.values()), ...none] };
    Object.assign(stream, { lines: [], isFirst: false });
    if (isFirst || lines.length > 0 || JSON.stringify(about) !== said)
      await channel.send({
        ...about,
        isFirst,
        lines: isWhole ? [...previous.values()].flat() : lines,
      });
    said = JSON.stringify(about);
    await sleep(sources.clock, BATCH_MS, signal);
  }
  await following;
}

/** The chosen containers that have a log. One that waits to start again has that of its crash. */
function sourcesOf(pods: readonly Pod[], query: LogSources['query']): [string, Source][] {
  return pods
    .filter((pod) => !query.pod || query.pod === nameOf(pod))
    .flatMap((pod) => {
      const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
      return [...initContainerStatuses, ...containerStatuses]
        .filter(({ name }) => !query.container || query.container === name)
        .filter(
          ({ state, lastState }) =>
            lastState?.terminated ?? (!query.previous && (state?.running ?? state?.terminated)),
        )
        .map((status): [string, Source] => [`${uidOf(pod)}/${status.name}`, { pod, status }]);
    });
}

/**
 * Reads the log of one container again whenever that has started or ended. The reads take turns, so
 * that a restart between a status and a request cannot bring the same run twice.
 */
async function follow(key: string, stream: Stream): Promise<void> {
  const { sources, signal, notes, previous } = stream;
  const position = { time: '', count: 0 };
  let done: string | undefined;
  for (let source; (source = stream.current.get(key)) && !signal.aborted;) {
    const { restartCount, state, lastState } = source.status;
    const version = JSON.stringify([restartCount, Object.keys(state ?? {}), lastState]);
    if (version !== done) {
      try {
        if (sources.query.previous) await readPrevious(key, source, stream);
        else await readOn(key, source, { stream, position });
        // The connection of a running container may have been cut.
        if (sources.query.previous || !state?.running) done = version;
      } catch (error) {
        notes.set(key, `${nameOf(source.pod)}: ${errorMessage(error)}`);
      }
      stream.answered.add(key);
    }
    await sleep(sources.clock, version === done ? BATCH_MS : RETRY_MS, signal);
  }
  stream.answered.delete(key);
  notes.delete(key);
  notes.delete(`${key} tail`);
  if (previous.delete(key)) stream.isFirst = true;
}

const namesOf = ({ pod, status }: Source) => ({ pod: nameOf(pod), container: status.name });

/** Reads the last lines, unless `query` has a `sinceTime`. */
async function read(
  key: string,
  source: Source,
  reading: { stream: Stream; query: Record<string, string>; onLine: (line: LogLine) => void },
): Promise<void> {
  const { stream, query, onLine } = reading;
  const names = namesOf(source);
  const tail = query['sinceTime'] ? Infinity : Math.floor(TAIL_LINES / stream.current.size);
  let [last, count] = ['', 0];
  await stream.sources.read({
    ...names,
    namespace: namespaceOf(source.pod),
    query: { timestamps: 'true', ...query, ...(tail < Infinity && { tailLines: `${tail}` }) },
    signal: stream.signal,
    onOpen() {
      stream.answered.add(key);
      stream.notes.delete(key);
    },
    onLine(line) {
      const { time = last, text } = splitLine(line);
      last = time;
      if (++count === tail)
        stream.notes.set(
          `${key} tail`,
          `At most ${tail} earlier lines of each container were read.`,
        );
      onLine({ ...names, time, text });
    },
  });
}

async function readPrevious(key: string, source: Source, stream: Stream): Promise<void> {
  const lines: LogLine[] = [];
  await read(key, source, {
    stream,
    query: { previous: 'true' },
    onLine: (line) => lines.push(line),
  });
  const { pod, container } = namesOf(source);
  const code = source.status.lastState?.terminated?.exitCode;
  if (lines.length === 0)
    stream.notes.set(
      key,
      `The previous container ${container} of ${pod} printed nothing, and exited with code ${code}.`,
    );
  stream.previous.set(key, lines);
  stream.isFirst = true;
}

/** `position` has the time of the last line, and the number of lines with that time. */
function readOn(
  key: string,
  source: Source,
  { stream, position }: { stream: Stream; position: { time: string; count: number } },
): Promise<void> {
  const seen = { ...position };
  const since = seen.time === '' ? {} : { sinceTime: `${seen.time.slice(0, 19)}Z` };
  const onLine = (line: LogLine) => {
    if (line.time < seen.time || (line.time === seen.time && seen.count-- > 0)) return;
    if (line.time === position.time) position.count++;
    else if (line.time > position.time) Object.assign(position, { time: line.time, count: 1 });
    const uid = uidOf(source.pod);
    const isOfNewPod = (stream.writers.get(line.pod) ?? uid) !== uid;
    stream.writers.set(line.pod, uid);
    if (stream.lines.push(isOfNewPod ? { ...line, isOfNewPod } : line) < 2 * LINES_MAX) return;
    stream.lines = stream.lines.slice(-LINES_MAX);
    stream.notes.set(
      '',
      'Some lines were dropped, because they arrived faster than they can be shown.',
    );
  };
  return read(key, source, { stream, query: { follow: 'true', ...since }, onLine });
}

/** Matches terminal colour and cursor sequences. */
const ESCAPES = new RegExp(`${String.fromCodePoint(27)}\\[[0-9;?]*[ -/]*[@-~]|\r`, 'g');

/**
 * Splits the timestamp off a log line and normalizes it. Kubelets write it in their own time zone,
 * and some omit trailing zeros.
 */
function splitLine(line: string): { time?: string; text: string } {
  const [stamp = '', second, fraction = '', zone] =
    /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d) ?/.exec(line) ?? [];
  const ms = Date.parse(`${second}${zone}`);
  const text = line.slice(stamp.length).replaceAll(ESCAPES, '');
  if (Number.isNaN(ms)) return { text };
  return { time: `${new Date(ms).toISOString().slice(0, 19)}.${fraction.padEnd(9, '0')}Z`, text };
}
