// What the dashboard needs to preview and run the commands of a context.
import type { ClusterOptions, OpenCluster } from '../../../core/client/open-cluster.ts';
import type { PlanLintOptions } from '../../apply/lint-for-plan.ts';
import type { AuditOptions } from '../../audit/audit-cluster.ts';
import type { ForecastOptions } from '../../explain/forecast.ts';
import type { WriteStep } from '../../explain/written.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import type { BackgroundJobs } from './background-jobs.ts';
import type { ProgramRunner } from './job.ts';

/** What the commands get from the command line's layer. The functions read the options file. */
export interface CommandSettings {
  readonly audit: () => Omit<AuditOptions, 'ownNamespace' | 'write'>;
  readonly acceptedInPlan: () => PlanLintOptions['accepted'];
  readonly foresee: NonNullable<ForecastOptions['foresee']>;
}

export interface ActionTools {
  readonly state: ClusterState;
  readonly cluster: OpenCluster;
  /** The options that select the cluster. */
  readonly flags: ClusterOptions;
  /** The user has named the namespace: manifests without one go there. */
  readonly isOneNamespace: boolean;
  readonly programs: ProgramRunner;
  readonly write: WriteStep;
  readonly settings: CommandSettings;
  readonly jobs: BackgroundJobs;
  /** The signal of the session, not of a page, so that a command continues when its page closes. */
  readonly signal: AbortSignal;
}
