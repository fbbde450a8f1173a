// The protocol between the dashboard's page and its backend. The page gets views, never the
// cluster's objects or credentials. Only types: both sides import this file.
import type {
  ActionPreview,
  BackupList,
  DashboardAction,
  JobView,
  PortForward,
  RunEvent,
} from './action-protocol.ts';
import type { Ref } from './ref.ts';

export type { Ref };

/** `bad`: needs attention; `wait`: progresses by itself; `rest`: nothing runs, as intended. */
export type StatusTone = 'ok' | 'wait' | 'bad' | 'rest';

export interface ClusterView {
  readonly context: string;
  /** The contexts that the user can choose from. */
  readonly contexts: readonly string[];
  /** Why this context could not be opened. Nothing else is served then. */
  readonly unavailable?: string;
  /** The namespaces that have objects to show. */
  readonly namespaces: readonly string[];
  /** Set if the dashboard is limited to this namespace. */
  readonly namespace: string | undefined;
  /** Why the API server does not answer. */
  readonly lost: string | undefined;
  /** Resources that the user may not list. */
  readonly unread: readonly string[];
  readonly hasLesson: boolean;
}

/** A compact replica card. */
export interface CompactCard {
  readonly ordinal: number;
  readonly tone: StatusTone;
  /** The usage of the member's fullest volume, in percent. */
  readonly full: number | undefined;
}

export interface OverviewRow extends Ref {
  readonly tone: StatusTone;
  readonly line: string;
  readonly sinceMs: number | undefined;
  readonly ready: number;
  readonly wanted: number;
  readonly minis: readonly CompactCard[];
  /** The number of members that have no card. */
  readonly more: number;
}

export interface RowsPatch {
  /** Tells the page to discard the rows of an earlier connection. */
  readonly isFirst: boolean;
  /** False until every row has been computed once. */
  readonly isComplete: boolean;
  readonly changed: readonly OverviewRow[];
  readonly removed: readonly Ref[];
}

export interface Advice {
  readonly how: string;
  readonly commands: readonly { readonly text: string; readonly canRun: boolean }[];
}

export interface WaitView {
  /** The waiting member, or empty for the object itself. */
  readonly who: string;
  readonly message: string;
  readonly sinceMs: number | undefined;
  readonly opensAtMs: number | undefined;
  /** The name of the pod that has to change first. */
  readonly waitsFor: string | undefined;
  readonly byItself: boolean;
  /** The last log lines of a crashed container. */
  readonly lastLines: readonly string[];
  readonly advice: readonly Advice[];
}

export interface ClaimView {
  readonly name: string;
  readonly phase: string;
  readonly capacityBytes: number;
  readonly usedBytes: number | undefined;
  /**
   * The free space of the file system, if the volume is only a directory on it. The volume's own
   * usage is then unknown.
   */
  readonly sharedFreeBytes: number | undefined;
  /** The used percentage of the space that is available to programs. */
  readonly full: number | undefined;
  /** The requested size, while the volume is still smaller. */
  readonly growsToBytes: number | undefined;
  /** The time until the volume is full, at its recent growth rate. */
  readonly fullInMs: number | undefined;
  readonly isBroken: boolean;
}

export interface RevisionMark {
  readonly label: string;
  readonly isNew: boolean;
}

export interface MemberView {
  readonly name: string;
  /** Absent for pods that are interchangeable. */
  readonly ordinal: number | undefined;
  readonly tone: StatusTone;
  /** In a word or two: `ready`, `leaves`, `rests`. */
  readonly state: string;
  readonly hasPod: boolean;
  readonly role: string | undefined;
  readonly revision: RevisionMark | undefined;
  /** For a set that spans several clusters. */
  readonly cluster: string | undefined;
  readonly node: string | undefined;
  readonly address: string | undefined;
  readonly dnsName: string | undefined;
  readonly restarts: number;
  readonly containers: readonly string[];
  readonly ports: readonly number[];
  readonly claims: readonly ClaimView[];
  readonly waits: readonly WaitView[];
  /** Its place in an update: `done`, `now`, `next`. */
  readonly turn: string | undefined;
  /** The objects with injected faults: the member's pod, node or PVCs. */
  readonly broken: readonly Ref[];
}

export interface WorkloadView extends Ref {
  readonly isSet: boolean;
  readonly tone: StatusTone;
  readonly summary: string;
  readonly wanted: number;
  /** The worst first. */
  readonly waits: readonly WaitView[];
  readonly warnings: readonly string[];
  /** One page of members. */
  readonly members: readonly MemberView[];
  readonly page: { readonly from: number; readonly size: number; readonly total: number };
}

export type TimelinePhase = 'absent' | 'starting' | 'ready' | 'not ready' | 'ending' | 'ended';

/** A pod's state in the timeline, from `atMs` until the next entry of its lane. */
export interface TimelineEntry {
  readonly atMs: number;
  readonly phase: TimelinePhase;
  /** The name of a revision. */
  readonly revision: string;
}

export interface RevisionView {
  readonly name: string;
  readonly number: number;
  readonly label: string;
  readonly isNew: boolean;
  /** Its pod template. */
  readonly yaml: string;
}

export interface StepView {
  readonly pod: string;
  readonly does: 'start' | 'restart' | 'resize' | 'end';
  /** Counted from now. */
  readonly atMs: number;
  /** Steps with the same turn run together. */
  readonly turn: number;
  readonly takesMs?: number;
}

export interface TimelineView {
  readonly lanes: readonly { readonly pod: string; readonly scenes: readonly TimelineEntry[] }[];
  /** The number of omitted lanes. */
  readonly more: number;
  readonly planned: readonly StepView[];
  readonly leastAvailable: number | undefined;
  readonly revisions: readonly RevisionView[];
}

export interface Series {
  readonly name: string;
  readonly values: readonly (number | null)[];
}

export interface Chart {
  readonly title: string;
  readonly unit: 'cores' | 'bytes';
  readonly series: readonly Series[];
  /** The lowest limit that one of the series has. */
  readonly limit: number | undefined;
}

export interface UsageChartsView {
  readonly timesMs: readonly number[];
  readonly charts: readonly Chart[];
  /** Why no metrics are available. */
  readonly missing: string | undefined;
}

export interface Meter {
  readonly values: readonly number[];
  readonly capacity: number;
}

export interface MetersView {
  readonly cpu: Meter;
  readonly memory: Meter;
  /**
   * The totals of the volumes. The byte counts include only the volumes whose usage is known, if
   * there are any.
   */
  readonly volumes: {
    readonly usedBytes: number;
    readonly capacityBytes: number;
    readonly shared: number;
  };
  readonly fullest: ClaimView | undefined;
  /** Undefined until the audit has answered. */
  readonly left: VolumeList['unused'] | undefined;
}

export interface EventView {
  readonly atMs: number;
  readonly object: string;
  readonly isWarning: boolean;
  readonly reason: string;
  readonly message: string;
  readonly count: number;
}

/** A sentence of `ordinal watch`. */
export interface ClusterEventView {
  readonly atMs: number;
  readonly message: string;
  readonly isTrouble: boolean;
}

export interface VolumeRow extends Ref, ClaimView {
  /** `unused` is the finding of the audit. `kept`: nothing mounts it, but it is no such finding. */
  readonly use: 'used' | 'unused' | 'kept';
  /** Whether the audit advises to delete it. */
  readonly canDelete: boolean;
  /** Describes the volume's current or former users. */
  readonly whose: string;
  /** Of a released PersistentVolume, the namespace of its PVC. */
  readonly formerNamespace?: string | undefined;
  readonly set: Ref | undefined;
  readonly createdMs: number | undefined;
}

export interface VolumeList extends TruncatedList<VolumeRow> {
  /** The counts include the rows that are not shown. */
  readonly unused: { readonly count: number; readonly bytes: number };
  readonly nearlyFull: number;
  /** Why the audit has not said which volumes are unused. */
  readonly unknown: string | undefined;
}

export interface ServiceRow extends Ref {
  readonly tone: StatusTone;
  readonly summary: string;
  readonly address: string;
  readonly ports: readonly { readonly port: number; readonly text: string }[];
  readonly behind: readonly { readonly name: string; readonly isReady: boolean }[];
  readonly more: number;
  readonly waits: readonly WaitView[];
  readonly notes: readonly string[];
}

export interface NodeRow extends Ref {
  readonly tone: StatusTone;
  readonly summary: string;
  readonly zone: string | undefined;
  readonly version: string | undefined;
  readonly cores: number;
  readonly memoryBytes: number;
  readonly waits: readonly WaitView[];
}

export interface SnapshotRow extends Ref {
  readonly claim: string | undefined;
  readonly createdMs: number | undefined;
  readonly sizeBytes: number;
  /** Why it cannot be restored now. */
  readonly problem: string | undefined;
}

export interface Filter {
  readonly search: string;
  /** Empty or absent for all namespaces. */
  readonly namespace?: string;
}

/** The first rows of a possibly long list. */
export interface TruncatedList<T> {
  readonly rows: readonly T[];
  readonly total: number;
}

export interface StatusList<T> extends TruncatedList<T> {
  /** The number of rows that need attention, including those that are not shown. */
  readonly bad: number;
}

export interface LogQuery extends Ref {
  readonly previous: boolean;
  /** Empty or absent for all. */
  readonly pod?: string;
  readonly container?: string;
}

export interface LogLine {
  /** RFC 3339 with nine digits of a second, so that it sorts as text. */
  readonly time: string;
  readonly pod: string;
  readonly container: string;
  readonly text: string;
  /** It is the first line of a pod that replaces one of the same name. */
  readonly isOfNewPod?: true;
}

export interface LogBatch {
  /** The log of a container has not been opened yet. */
  readonly isLoading: boolean;
  /** Tells the page to discard the lines that it has. */
  readonly isFirst: boolean;
  readonly lines: readonly LogLine[];
  /** The names to which the logs can be limited. */
  readonly pods: readonly string[];
  readonly containers: readonly string[];
  /** Notes on logs that are missing from the stream. */
  readonly notes: readonly string[];
}

export interface PlannedObject {
  readonly object: string;
  readonly namespace: string | undefined;
  readonly change: 'none' | 'create' | 'update' | 'refused' | 'stalls';
  readonly fields: readonly { field: string; from: string; to: string; isImmutable: boolean }[];
  readonly steps: readonly StepView[];
  readonly refusal: string | undefined;
  readonly notes: readonly string[];
  /** How the change loses data. */
  readonly losses: readonly string[];
  readonly warnings: readonly { readonly message: string; readonly advice: readonly Advice[] }[];
  readonly advice: readonly Advice[];
}

export interface PlanView {
  readonly objects: readonly PlannedObject[];
  /** Why there is no forecast for now. */
  readonly failure?: string;
}

export interface ExperimentView {
  readonly id: string;
  /** The step number, starting at 1. */
  readonly step: number;
  readonly words: readonly { readonly word: string; readonly meaning: string }[];
  readonly laterWords: readonly { readonly word: string; readonly meaning: string }[];
  readonly manifests: readonly { readonly name: string; readonly text: string }[];
  readonly intro: string;
  readonly question: string;
  readonly choices: readonly string[];
  readonly answer: number;
  readonly mistake: { readonly kind: 'belief' | 'habit'; readonly text: string } | undefined;
  readonly moral: string;
}

export interface LessonView {
  readonly welcome: string;
  readonly farewell: string;
  /** The shell command that points a terminal at the lesson's cluster. */
  readonly entrance: string;
  /** The titles of the steps. */
  readonly titles: readonly string[];
  readonly experiments: readonly ExperimentView[];
}

export interface TranscriptLine {
  readonly type: 'command' | 'output' | 'happening';
  readonly text: string;
}

export interface AttemptView {
  readonly guess: number;
  readonly state: 'resetting' | 'running' | 'ended' | 'cancelled';
  readonly lines: readonly TranscriptLine[];
  readonly findings?: readonly { readonly claim: string; readonly holds: boolean }[];
  readonly error?: string;
  /** The guess counts for the score. */
  readonly isJudged: boolean;
}

export interface AttemptsView {
  readonly byId: Readonly<Record<string, AttemptView>>;
  /** The experiment that the cluster shows. */
  readonly latest: string | undefined;
}

interface Topic<Params, Data, Input = never> {
  readonly params: Params;
  readonly data: Data;
  readonly input: Input;
}

type Nothing = Record<string, never>;

/** The result of an audit. */
export interface AuditResultView {
  /** The first row has the headings. */
  readonly table: readonly (readonly string[])[];
  /** The severity of the worst finding of each row after the headings. */
  readonly severities: readonly ('error' | 'warning' | null)[];
  readonly groups: readonly {
    readonly rule: string;
    readonly severity: 'error' | 'warning';
    readonly objects: string;
    readonly message: string;
    readonly steps: readonly { readonly how: string; readonly commands: readonly string[] }[];
  }[];
  readonly notes: readonly string[];
  readonly summary: string;
}

export interface Topics {
  readonly cluster: Topic<Nothing, ClusterView>;
  readonly rows: Topic<Nothing, RowsPatch>;
  readonly meters: Topic<Nothing, MetersView>;
  readonly workload: Topic<
    Ref & { readonly from?: number; readonly member?: string },
    WorkloadView | null
  >;
  readonly film: Topic<Ref, TimelineView | null>;
  readonly figures: Topic<Ref, UsageChartsView | null>;
  readonly events: Topic<Ref, readonly EventView[]>;
  readonly happenings: Topic<Ref, readonly ClusterEventView[]>;
  readonly volumes: Topic<Filter, VolumeList>;
  /** Changing `round` repeats the audit. */
  readonly audit: Topic<Filter & { readonly round: string }, AuditResultView>;
  readonly snapshots: Topic<Filter, TruncatedList<SnapshotRow>>;
  readonly services: Topic<Filter, StatusList<ServiceRow>>;
  readonly nodes: Topic<Filter, StatusList<NodeRow>>;
  readonly logs: Topic<LogQuery, LogBatch>;
  /** The output is in base64. */
  readonly shell: Topic<Ref & { readonly container: string }, string, ShellInput>;
  readonly yaml: Topic<Ref & { readonly asManifest: boolean }, string>;
  /** The forecast follows the cluster. */
  readonly check: Topic<DashboardAction, PlanView>;
  readonly refusal: Topic<DashboardAction, string | null>;
  readonly preview: Topic<DashboardAction, ActionPreview>;
  readonly run: Topic<DashboardAction, RunEvent>;
  readonly jobs: Topic<
    Nothing,
    readonly JobView[],
    { readonly cancel?: number; readonly dismiss?: number }
  >;
  /** Without `set`, all backups of the location. Changing `round` reads it again. */
  readonly backups: Topic<
    {
      readonly location: string;
      readonly namespace: string;
      readonly set?: Ref;
      readonly round: string;
    },
    BackupList
  >;
  readonly lesson: Topic<Nothing, LessonView>;
  readonly attempts: Topic<Nothing, AttemptsView>;
  /** Starts an experiment, or cancels the one that is running. `attempts` shows what happens. */
  readonly experiment: Topic<
    { readonly id: string; readonly guess: number } | { readonly cancel: true },
    never
  >;
  readonly forwards: Topic<Nothing, readonly PortForward[], { readonly stop: string }>;
}

export type ShellInput =
  | { readonly keys: string }
  | { readonly columns: number; readonly rows: number };

export type TopicName = keyof Topics;

export type PageMessage =
  | { readonly id: number; readonly open: TopicName; readonly params: unknown }
  | { readonly id: number; readonly input: unknown }
  | { readonly id: number; readonly close: true };

export type ProcessMessage =
  | { readonly id?: never; readonly isStopping: true }
  | { readonly id: number; readonly data: unknown }
  | { readonly id: number; readonly end: true; readonly error?: string };
