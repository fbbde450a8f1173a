// Builds histories for the tests of the rules. Each passes through JSON, as a saved one does.
import type { WrittenFile } from '../../../core/api/ordinal/written-files.ts';
import type { History, HistoryEvent, MemberFiles } from '../plan/history.ts';
import { judgeHistory } from '../plan/judge.ts';
import type { DatabaseLayout, GroupLayout } from '../plan/layout.ts';
import type { IdRange, MemberRead, WriteRun } from '../plan/traffic.ts';

export const group: GroupLayout = {
  object: 'statefulset/db',
  isStore: true,
  isTarget: true,
  members: [],
  images: [],
  initContainers: [],
  hasReadinessProbe: true,
};

export const database: DatabaseLayout = {
  name: 'db',
  workload: 'redis',
  groups: [group.object],
  credentials: '',
  members: ['db-0'],
  endpoint: '',
};

export const layoutOf = (groups = [group], databases: DatabaseLayout[] = []) => ({
  layout: { groups, databases, refused: [] },
});

export function buildHistory(events: HistoryEvent[], more: Partial<History> = {}): History {
  const history: History = {
    format: 2,
    name: 'power-loss',
    schedule: [],
    isFromPrevious: false,
    comparesFiles: true,
    ...layoutOf([group], events.some(({ kind }) => kind === 'writes') ? [database] : []),
    limits: {},
    durationMs: 5000,
    events,
    ...more,
  };
  return JSON.parse(JSON.stringify(history)) as History;
}

export const reasonsOf = (history: History) =>
  judgeHistory(history, '').failures.map(({ reason }) => reason);

export const leader = (...ids: IdRange[]): MemberRead => ({ member: 'db-0', role: 'leader', ids });

/** One write every 10 ms: the IDs 1 to 300 before the fault at 3 s, and 100 more after it. */
export function outage(
  reads: MemberRead[],
  more: Partial<History> = {},
  first: HistoryEvent[] = [],
) {
  const runs: WriteRun[] = [
    { ids: [1, 300], startMs: 0, endMs: 2990, outcome: 'acknowledged' },
    { ids: [301, 301], startMs: 2990, endMs: 4000, outcome: 'unknown' },
    { ids: [302, 401], startMs: 4000, endMs: 5000, outcome: 'acknowledged' },
  ];
  const events: HistoryEvent[] = [
    ...first,
    { kind: 'step', atMs: 3000, text: 'cut the power', fault: 'power-loss', members: ['db-0'] },
    { kind: 'writes', atMs: 5000, database: 'db', runs },
    { kind: 'reads', atMs: 5000, database: 'db', members: reads, isFinal: true },
  ];
  return judgeHistory(buildHistory(events, more), '');
}

export const firstReads = (members: MemberRead[], awaited: IdRange, name = 'db'): HistoryEvent => {
  return { kind: 'reads', atMs: -9, database: name, members, isFinal: false, awaited: [awaited] };
};

export const file = (path: string, createdMs = -900): WrittenFile => ({
  path,
  size: 10,
  mode: 0o644,
  modifiedMs: createdMs,
  createdMs,
  storage: 'claim',
});

export const mount = { path: '/data', subPath: '', claim: 'data-db-0', volume: 'pv-1' };

/** The listings of `db-0`. At the end it has what it had at first, with `change`. */
export function listings(
  first: Partial<MemberFiles>,
  change: Partial<MemberFiles> = {},
): HistoryEvent[] {
  const member = {
    member: 'db-0',
    group: group.object,
    startedMs: -1000,
    namesMount: true,
    mounts: [mount],
    files: [file('/data/app.db'), file('/data/segments/0001')],
    sqlite: [],
    ...first,
  };
  const claims = [mount.claim];
  return [
    { kind: 'files', atMs: 0, moment: 'before', members: [member], claims },
    { kind: 'files', atMs: 99, moment: 'after', members: [{ ...member, ...change }], claims },
  ];
}

export const crashLoop = (line: string) =>
  buildHistory([
    { kind: 'step', atMs: 0, text: 'kill db-0', fault: 'crash' },
    { kind: 'recovery', atMs: 9, after: 'the kill', waitedMs: 9, waits: ['db-0 is not ready'] },
    { kind: 'diagnosis', atMs: 9, why: '', logs: [{ member: 'db-0', lines: [line] }] },
  ]);
