// The result of `ordinal check`. It is printed as JSON, so its keys and values are stable.

/** In the order in which they run. */
export const SCENARIOS = {
  restart: 'each pod is deleted in turn',
  crash: 'each member is killed with SIGKILL',
  'stop-all': 'all members stop at once',
  upgrade: 'the application is upgraded, then restarted',
  drain: 'each node is drained',
  'node-loss': 'each node loses power',
  partition: 'each node is cut off, then returns',
  scale: 'down by one member, and up again',
  'disk-full': 'a volume fills, then grows',
  restore: 'backup, delete everything, restore',
} as const;

export type ScenarioName = keyof typeof SCENARIOS;
export const SCENARIO_NAMES = Object.keys(SCENARIOS) as ScenarioName[];

export type FailureReason =
  | 'not-ready'
  | 'sigterm-ignored'
  | 'data-outside-pvc'
  | 'upgrade-rejected'
  | 'password-regenerated'
  | 'eviction-blocked'
  | 'lost-writes'
  | 'writes-fail'
  | 'read-fails'
  | 'downtime'
  | 'cannot-expand'
  | 'restore-failed';

export interface Finding {
  readonly reason: FailureReason;
  readonly message: string;
  readonly evidence: readonly string[];
}

export interface Failure extends Finding {
  /** What `ordinal why` printed when the failure was found. */
  readonly why: string;
  readonly fix: string;
}

export type MemberState = 'ready' | 'not-ready' | 'terminating' | 'absent';

/** Times are milliseconds since the start of the scenario. */
export interface Timeline {
  readonly durationMs: number;
  readonly steps: readonly { readonly atMs: number; readonly text: string }[];
  readonly members: readonly {
    readonly atMs: number;
    readonly name: string;
    readonly state: MemberState;
  }[];
  readonly writes: readonly {
    readonly atMs: number;
    readonly outcome: 'acknowledged' | 'failed' | 'lost';
  }[];
}

export interface ScenarioResult {
  readonly name: ScenarioName;
  readonly result: 'passed' | 'failed' | 'skipped';
  readonly skipReason?: string;
  /** It was skipped because of an error, and not because of a known limit of the machine. */
  readonly isError?: true;
  /** These three are null where they were not measured. */
  readonly lostWrites: number | null;
  readonly acknowledgedWrites: number | null;
  readonly longestDowntimeSeconds: number | null;
  readonly seconds: number;
  readonly failures: readonly Failure[];
  readonly notes: readonly string[];
  /** The command that runs this scenario again and keeps its cluster. */
  readonly rerun: string;
  readonly timeline: Timeline;
}

export interface CheckReport {
  /** The sets that were checked, such as `statefulset/db`. */
  readonly sets: readonly string[];
  readonly hasWorkload: boolean;
  readonly scenarios: readonly ScenarioResult[];
  readonly notes: readonly string[];
  readonly seconds: number;
}

/** 1 if a scenario failed, and 2 if the check is incomplete or no scenario could run. */
export function exitCodeOf({ scenarios }: CheckReport): 0 | 1 | 2 {
  if (scenarios.some(({ result }) => result === 'failed')) return 1;
  const hasRun = scenarios.some(({ result }) => result === 'passed');
  return hasRun && !scenarios.some(({ isError }) => isError) ? 0 : 2;
}

export const toSeconds = (ms: number): number => Math.round(ms / 100) / 10;
