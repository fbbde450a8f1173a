// What the syncs of one controller share.
import { type AnySet } from '../../core/api/ordinal/any-set.ts';
import { type Clock } from '../../core/base/clock.ts';
import type { Logger } from '../../core/base/logger.ts';
import type { Client } from '../../core/client/client.ts';
import { type EventRecorder } from '../../core/client/controller-context.ts';
import type { WriteLog } from '../../core/workload/write-log.ts';
import type { DefinitionCheck } from './definition-check.ts';
import type { LostPods } from './fencing/lost-pods.ts';
import { type CordonedNodes } from './leader/cordoned-nodes.ts';
import type { LeaderTracker } from './leader/last-leaders.ts';
import type { HookRunner } from './membership/hook-runner.ts';
import type { TerminationTimes } from './membership/termination-times.ts';
import { type decideUpdateRevision } from './plan/revisions.ts';
import type { EngineOptions, Plan, Snapshot } from './plan/snapshot.ts';
import type { SetCaches, TrackedCache } from './set-caches.ts';
import type { SetKind } from './set-kind.ts';
import type { StatusThrottle } from './status/status-throttle.ts';
import type { SyncFailures } from './status/sync-failures.ts';
import type { UnlabelledDependents } from './unlabelled-dependents.ts';
import type { ClaimNameConflicts } from './volumes/claim-names.ts';
import type { LostVolumes } from './volumes/lost-volumes.ts';
import type { VolumeWatcher } from './volumes/volume-watcher.ts';

export interface SyncContext {
  readonly kind: SetKind;
  readonly client: Client;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly recorder: EventRecorder;
  readonly hooks: Pick<HookRunner, 'run'>;
  readonly lostPods: Pick<LostPods, 'release'>;
  readonly volumes: Pick<VolumeWatcher, 'look'>;
  readonly nodes: Pick<CordonedNodes, 'look'>;
  readonly claimNames: Pick<ClaimNameConflicts, 'fault'>;
  readonly caches: SetCaches;
  readonly unlabelled: Pick<UnlabelledDependents, 'restore'> | undefined;
  readonly definition: Pick<DefinitionCheck, 'restrict'> | undefined;
  readonly writes: WriteLog<TrackedCache>;
  readonly statusPace: StatusThrottle;
  readonly failures: SyncFailures;
  readonly endingPods: TerminationTimes;
  readonly lastLeaders: LeaderTracker;
  readonly lostVolumes: LostVolumes;
  readonly options: EngineOptions;
  readonly decide: typeof decideUpdateRevision;
  /** Called for every sync that is skipped because of an old cache (SS-801). */
  readonly onStale: (cache: TrackedCache) => void;
  /** Called when the set of a key is gone, so that its state is dropped (SS-802). */
  readonly onGone: (key: string) => void;
  /** Hands a multi-cluster set to its separate workers. */
  readonly onDivided: (set: AnySet) => Promise<void>;
  /** Called for every decision, before it is carried out. */
  readonly onPlan: (snapshot: Snapshot, plan: Plan) => void;
}
