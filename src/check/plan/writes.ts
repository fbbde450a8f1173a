// Judges the history of a workload: which acknowledged writes are missing, and how long none
// succeeded.
import { parseTime } from '../../base/pure/time.ts';

export interface Write {
  readonly id: string;
  /** When its command ended. */
  readonly atMs: number;
  readonly isAcknowledged: boolean;
  /** For a write that failed: its exit code and the end of its output. */
  readonly error?: string;
  /** It came from a node that was cut off, so it does not show what other clients saw. */
  readonly isFromCutNode?: boolean;
}

/** Reads a line of a client pod's log, with its timestamp. */
export function parseWrite(line: string): Write | undefined {
  const [, time, outcome, id, error] = /^(\S+) (ok|failed) (\d+) ?(.*)$/.exec(line) ?? [];
  const atMs = parseTime(time);
  if (atMs === undefined || id === undefined) return undefined;
  if (outcome === 'ok') return { id, atMs, isAcknowledged: true };
  return { id, atMs, isAcknowledged: false, error: error ?? '' };
}

/** `output` is that of the read command. Clients pad and quote values, so only numbers count. */
export function missingWrites(writes: readonly Write[], output: string): Write[] {
  const stored = new Set(output.match(/\d+/g));
  return writes.filter(({ id, isAcknowledged }) => isAcknowledged && !stored.has(id));
}

export interface Gap {
  readonly fromMs: number;
  readonly toMs: number;
}

/** The longest time within `period` without an acknowledged write. */
export function longestGap(writes: readonly Write[], period: Gap): Gap {
  const times = writes
    .filter(({ isAcknowledged, isFromCutNode }) => isAcknowledged && !isFromCutNode)
    .map(({ atMs }) => atMs)
    .filter((atMs) => atMs > period.fromMs && atMs < period.toMs)
    .sort((left, right) => left - right);
  let longest = { fromMs: period.fromMs, toMs: period.fromMs };
  let fromMs = period.fromMs;
  for (const toMs of [...times, period.toMs]) {
    if (toMs - fromMs > longest.toMs - longest.fromMs) longest = { fromMs, toMs };
    fromMs = toMs;
  }
  return longest;
}

/** `1000001-1000004, 2000007`. */
export function idRanges(writes: readonly Write[]): string {
  const ranges: [number, number][] = [];
  for (const id of writes.map((write) => Number(write.id)).sort((left, right) => left - right)) {
    const last = ranges.at(-1);
    if (last?.[1] === id - 1) last[1] = id;
    else ranges.push([id, id]);
  }
  const shown = ranges.slice(0, 8).map(([from, to]) => (from === to ? from : `${from}-${to}`));
  return `${shown.join(', ')}${ranges.length > shown.length ? ', …' : ''}`;
}
