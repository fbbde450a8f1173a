// The logs of all members of a workload as one stream. It follows new pods and restarted
// containers, and resumes where it was when a connection breaks.
import type { ContainerStatus, Pod } from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import { sleep } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { ReadLogOptions } from '../../../core/client/pod-streams.ts';
import type { LogBatch, LogLine } from '../protocol.ts';
import { podsInOrder } from '../views/workload-view.ts';
import { runOnEachChange, type ChangeSource, type Channel } from './topic.ts';

/** Each container needs its own connection. */
const CONTAINERS_MAX = 50;
const TAIL_LINES = '300';
/** The maximum number of lines per batch. */
const LINES_MAX = 2000;
const BATCH_MS = 100;
const RETRY_MS = 1000;

export interface LogSources extends ChangeSource {
  readonly pods: () => readonly Pod[];
  readonly read: (reading: ReadLogOptions) => Promise<void>;
  /** Reads the logs of the previous container instances. */
  readonly previous: boolean;
}

interface Run {
  readonly key: string;
  readonly pod: Pod;
  readonly status: ContainerStatus;
}

export async function streamLogs(sources: LogSources, channel: Channel<LogBatch>): Promise<void> {
  const { signal } = channel;
  const notes = new Map<string, string>();
  let lines: LogLine[] = [];
  let current = new Map<string, Run>();
  const begun = new Set<string>();
  const onLine = (line: LogLine) => {
    if (lines.push(line) < 2 * LINES_MAX) return;
    lines = lines.slice(-LINES_MAX);
    notes.set('', 'Some lines were dropped, because they arrived faster than they can be shown.');
  };
  const following = runOnEachChange(sources, signal, async () => {
    const runs = runsOf(sources.pods(), sources.previous);
    current = new Map(runs.slice(0, CONTAINERS_MAX).map((run) => [run.key, run]));
    if (runs.length > current.size) {
      notes.set('many', `These are the first ${current.size} of ${runs.length} containers.`);
    }
    for (const key of begun) if (!current.has(key) && begun.delete(key)) notes.delete(key);
    for (const run of current.values()) {
      if (begun.has(run.key)) continue;
      begun.add(run.key);
      // A log that could not be read is requested again, even if its container has ended.
      const goesOn = () =>
        current.has(run.key) &&
        (current.get(run.key)?.status.state?.running !== undefined || notes.has(run.key));
      void follow(run, { sources, signal, onLine, goesOn, notes });
    }
    return BATCH_MS;
  });
  let said: string | undefined;
  while (!signal.aborted) {
    const batch = { isFirst: said === undefined, lines, notes: [...new Set(notes.values())] };
    lines = [];
    if (batch.lines.length > 0 || batch.notes.join() !== said) await channel.send(batch);
    said = batch.notes.join();
    await sleep(sources.clock, BATCH_MS, signal);
  }
  await following;
}

/** One entry per container start. */
function runsOf(pods: readonly Pod[], previous: boolean): Run[] {
  return podsInOrder(pods).flatMap((pod) => {
    const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
    return [...initContainerStatuses, ...containerStatuses].flatMap((status) => {
      const { state, lastState, name, restartCount } = status;
      const run = previous ? lastState?.terminated : (state?.running ?? state?.terminated);
      // A container that waits to start again still has the log of its crash.
      if (!run && !lastState?.terminated) return [];
      return [{ key: `${uidOf(pod)}/${name}/${restartCount}`, pod, status }];
    });
  });
}

interface Following {
  readonly sources: LogSources;
  readonly signal: AbortSignal;
  readonly onLine: (line: LogLine) => void;
  readonly goesOn: () => boolean;
  readonly notes: Map<string, string>;
}

async function follow({ key, pod, status }: Run, following: Following): Promise<void> {
  const { sources, signal, onLine, goesOn, notes } = following;
  const names = { pod: nameOf(pod), container: status.name };
  let last = '';
  do {
    const seen = last;
    const query = {
      timestamps: 'true',
      ...(sources.previous ? { previous: 'true' } : { follow: 'true' }),
      ...(seen === '' ? { tailLines: TAIL_LINES } : { sinceTime: `${seen.slice(0, 19)}Z` }),
    };
    const take = (line: string) => {
      const { time = last, text } = splitLine(line);
      notes.delete(key);
      if (seen !== '' && time <= seen) return;
      last = time;
      onLine({ ...names, time, text });
    };
    await sources.read({ ...names, namespace: namespaceOf(pod), query, onLine: take, signal }).then(
      () => notes.delete(key),
      (error: unknown) => notes.set(key, `${names.pod}: ${errorMessage(error)}`),
    );
    await sleep(sources.clock, RETRY_MS, signal);
  } while (!signal.aborted && !sources.previous && goesOn());
  if (!sources.previous) notes.delete(key);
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
