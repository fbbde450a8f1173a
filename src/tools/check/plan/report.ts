// The result of `ordinal check`. It is printed as JSON, so its keys and values are stable.
import type { WantedChange } from '../../catalog/plan/wanted-change.ts';
import type { Schedule } from './schedules/schedule.ts';

/** In the order in which they run. */
const SCENARIOS = {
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
  'power-loss': 'all nodes lose power at once',
  'empty-disk': 'a member returns with an empty volume',
  pause: 'the leader freezes, then continues',
  reinstall: 'uninstall, and install over the PVCs that remain',
  gitops: 'the chart is rendered and applied twice, without helm install',
  'old-disk': 'a member returns with an earlier snapshot of its volume',
  corrupt: 'a data file of one member is damaged',
} as const;

export type ScenarioName = keyof typeof SCENARIOS;
export const SCENARIO_NAMES = Object.keys(SCENARIOS) as ScenarioName[];
const ON_REQUEST: readonly ScenarioName[] = ['reinstall', 'gitops', 'old-disk', 'corrupt'];
export const DEFAULT_SCENARIOS = SCENARIO_NAMES.filter((name) => !ON_REQUEST.includes(name));

export const RUN_DESCRIPTIONS = {
  ...SCENARIOS,
  explore: 'random schedules of overlapping faults',
  replay: 'a saved schedule',
} as const;

export type RunName = keyof typeof RUN_DESCRIPTIONS;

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
  | 'restore-failed'
  | 'members-disagree'
  | 'vanished-writes'
  | 'data-left-behind'
  | 'files-lost'
  | 'database-damaged'
  | 'separate-servers'
  | 'unclean-shutdown';

export interface Finding {
  readonly reason: FailureReason;
  readonly message: string;
  readonly evidence: readonly string[];
  /** The database that it is about. */
  readonly database?: string;
  /** The affected object, such as `statefulset/db`, if `database` does not identify it. */
  readonly object?: string;
  /** The problem existed before the first fault. */
  readonly isOlderThanFaults?: true;
}

/** The chart-specific part of advice. */
export interface ChartAdvice {
  /** The change of the manifests that the advice recommends. */
  readonly wanted?: WantedChange | undefined;
  /** The arguments of `--set` that make this change, as rendering has confirmed. */
  readonly set?: readonly string[];
}

export interface Failure extends Finding, ChartAdvice {
  /** What `ordinal why` printed when the failure was found. */
  readonly why: string;
  /** Empty if the evidence points to no cause. */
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
  /** When a member became the leader of its database, or ceased to be. */
  readonly leaders: readonly {
    readonly atMs: number;
    readonly name: string;
    readonly isLeader: boolean;
  }[];
  /** Each entry stands for the writes of a short time. */
  readonly writes: readonly {
    readonly atMs: number;
    readonly endMs: number;
    /** The member that answered. */
    readonly member?: string | undefined;
    readonly outcome: 'acknowledged' | 'failed' | 'lost';
  }[];
}

/** Something that a rule has looked at. Only `writes` and `files` are evidence for a store. */
export interface ComparedData {
  readonly what:
    | 'writes'
    | 'files'
    | 'bytes'
    | 'sqlite-databases'
    | 'sqlite-rows'
    | 'mounts'
    | 'files-outside-pvcs'
    | 'first-reads'
    | 'final-reads'
    | 'earlier-reads'
    | 'replicas'
    | 'new-clients'
    | 'write-gaps'
    | 'recoveries'
    | 'stops'
    | 'start-logs'
    | 'operations'
    | 'installations';
  readonly count: number;
  /** Such as `statefulset/db`. Absent: it is about the whole application. */
  readonly store?: string;
}

/** From the weakest to the strongest. */
export const EVIDENCE_LEVELS = ['nothing', 'files', 'writes'] as const;
export type EvidenceLevel = (typeof EVIDENCE_LEVELS)[number];

interface OfStore {
  readonly store: string;
  /**
   * Only the store's files were compared. That proves nothing, because this scenario can lose
   * writes but not files.
   */
  readonly lacksWrites?: true;
}

/** A store may pass if its data was compared, or if the user has accepted that it was not. */
export type PassingEvidence = OfStore &
  (
    | { readonly verified: 'writes' | 'files' }
    | { readonly verified: 'nothing'; readonly accepted: string }
  );

export type StoreEvidence =
  | PassingEvidence
  | (OfStore & { readonly verified: 'nothing'; readonly accepted?: undefined });

/** `unverified`: nothing has failed, but the data of a store was not compared. */
export type Outcome =
  | { readonly result: 'passed'; readonly stores: readonly [PassingEvidence, ...PassingEvidence[]] }
  | {
      readonly result: 'failed' | 'skipped' | 'unverified';
      readonly stores: readonly StoreEvidence[];
    };

export type ScenarioResult = Outcome & ScenarioFacts;

interface ScenarioFacts {
  readonly name: RunName;
  /** The weakest evidence among its stores. */
  readonly verified: EvidenceLevel;
  readonly compared: readonly ComparedData[];
  readonly skipReason?: string;
  /**
   * The scenario was skipped because of an error, and not because of a known limit of the machine.
   */
  readonly isError?: true;
  /** That error is Ctrl-C or SIGTERM. */
  readonly isInterrupted?: true;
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

export interface StoreSummary {
  /** Such as `deployment/web`. */
  readonly object: string;
  /** The name of a workload, `commands`, `files` or `none`. */
  readonly workload: string;
  readonly images: readonly string[];
  /** Where the workload's credentials come from. */
  readonly credentials?: string;
}

export interface CheckedStore extends StoreSummary, ChartAdvice {
  /** The weakest evidence among the scenarios that were completed. */
  readonly verified: EvidenceLevel;
  /** What was compared, or why nothing was. */
  readonly detail: string;
  /** Why the user accepts that nothing was verified. */
  readonly accepted?: string;
  /**
   * What the user can do so that the check verifies the store's data, or verifies writes and not
   * only files.
   */
  readonly nextStep?: string;
  /** The members that no scenario could read, so that nothing is known of their data. */
  readonly unreadMembers?: readonly string[];
}

export interface Exploration {
  readonly seed: number;
  /** How many schedules were judged, and how many ended with an error. */
  readonly schedules: number;
  readonly errors: number;
  readonly failure?: {
    readonly reason: FailureReason;
    /** The length of the schedule before it was shrunk to `steps`. */
    readonly foundSteps: number;
    readonly steps: Schedule;
    /** How many of the repetitions of `steps` failed for the same reason. */
    readonly reproduced: number;
    readonly repetitions: number;
  };
}

/** The part of a finding of `lint` that each report repeats. */
export type LintFinding = Readonly<
  Record<'severity' | 'rule' | 'object' | 'message' | 'fix', string>
>;

export interface CheckReport {
  /** The groups of pods that were checked, such as `statefulset/db`. */
  readonly sets: readonly string[];
  /** The entries of `sets` that are not stores, so none of their data was verified. */
  readonly stateless?: readonly string[];
  readonly stores: readonly CheckedStore[];
  readonly hasWorkload: boolean;
  readonly scenarios: readonly ScenarioResult[];
  readonly exploration?: Exploration | undefined;
  /** The lint findings, which do not change the exit code. */
  readonly findings?: readonly LintFinding[];
  readonly notes: readonly string[];
  readonly seconds: number;
}

/** 1 if a scenario failed, and 2 if the check is incomplete, or has not verified a store. */
export function exitCodeOf({ scenarios, stores }: CheckReport): 0 | 1 | 2 {
  if (scenarios.some(({ result }) => result === 'failed')) return 1;
  const hasRun = scenarios.some(({ result }) => result === 'passed');
  const isIncomplete =
    scenarios.some(({ isError, result }) => isError || result === 'unverified') ||
    stores.some(({ unreadMembers }) => unreadMembers);
  return hasRun && !isIncomplete ? 0 : 2;
}

export const toSeconds = (ms: number): number => Math.round(ms / 100) / 10;
