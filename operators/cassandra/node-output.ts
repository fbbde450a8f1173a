// Parses what the node script and nodetool print.

export interface TaskReport {
  readonly state: string;
  /** The error of the most recent attempt, or an empty string. */
  readonly error: string;
}

export interface NodeReport {
  /** The host ID that is recorded on the volume. */
  readonly hostId: string | undefined;
  /** The volume is empty, and the node waits for its order to start. */
  readonly isWaiting: boolean;
  readonly freeBytes: number;
  /** The node's tasks, by ID. The node forgets its tasks when the container restarts. */
  readonly tasks: ReadonlyMap<string, TaskReport>;
}

export function parseReport(text: string): NodeReport {
  const tasks = [...text.matchAll(/^task (\S+) (running|done|failed) ?(.*)$/gm)];
  return {
    hostId: /^host (\S+)$/m.exec(text)?.[1],
    isWaiting: /^waiting$/m.test(text),
    freeBytes: 1024 * Number(/^free (\d+)$/m.exec(text)?.[1] ?? Infinity),
    tasks: new Map(tasks.map(([, id = '', state = '', error = '']) => [id, { state, error }])),
  };
}

export interface RingEntry {
  readonly hostId: string;
  /** Up or Down, followed by Normal, Leaving, Joining or Moving: `UN`, `DN`, `UL` and so on. */
  readonly state: string;
  readonly address: string;
  readonly loadBytes: number;
}

const STATUS_ROW = /^([UD?][NLJM]) +(\S+) +(\S+) (\S*).* ([0-9a-f-]{36}) /gm;
const LOAD_UNITS = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'];

/** Parses `nodetool status`. */
export function parseRing(text: string): RingEntry[] {
  return [...text.matchAll(STATUS_ROW)].map((row) => {
    const [, state = '', address = '', load = '', unit = '', hostId = ''] = row;
    // The decimal separator depends on the locale, and the load of a dead node is `?`.
    const loadBytes = Number(load.replace(',', '.')) * 1024 ** LOAD_UNITS.indexOf(unit) || 0;
    return { hostId, state, address, loadBytes };
  });
}

/** Parses `nodetool describecluster` for the replication factors of the users' keyspaces. */
export function parseReplicationFactors(text: string, datacenter: string) {
  const factorPattern = `[{ ](?:${datacenter}|replication_factor)=(\\d+)`;
  const row = new RegExp(`(\\S+) -> Replication class: .*${factorPattern}`, 'g');
  return [...text.matchAll(row)]
    .map(([, keyspace = '', factor]) => ({ keyspace, factor: Number(factor) }))
    .filter(({ keyspace }) => !/^system_(auth|distributed|traces)$/.test(keyspace));
}
