// The options of one run of `ordinal check`.
import type { Installer, ClusterSetupStep } from './cluster/installers.ts';
import type { CheckTolerances } from './plan/history.ts';
import type { EvidenceGap } from './plan/unverified.ts';
import type { WorkloadChoice } from './plan/workloads/find-databases.ts';

export interface CheckOptions {
  readonly installer: Installer;
  /** The version from which `upgrade` starts. */
  readonly previous?: Installer | undefined;
  /** For a chart: installs it as Argo CD does. */
  readonly rendered?: Installer | undefined;
  /** Prepares each new cluster. What it installs is not checked. */
  readonly setup?: ClusterSetupStep | undefined;
  /**
   * A shell command that runs once for a new installation, as soon as its first pods are running.
   */
  readonly postInstall?: string | undefined;
  /** A shell command that runs whenever a member has started. */
  readonly afterRestart?: string | undefined;
  readonly workload: WorkloadChoice;
  readonly limits: CheckTolerances;
  /**
   * The time limit of the first start and of each recovery. By default, the limit of a recovery is
   * derived from how long the first start took.
   */
  readonly timeoutMs?: number | undefined;
  /** How long a node stays down. By default, it stays down until the application has reacted. */
  readonly outageMs?: number | undefined;
  /** The containers may run the programs of this machine instead of their images. */
  readonly allowsHostPrograms?: boolean | undefined;
  /** How many clusters may run at a time, given how long the application took to start. */
  readonly clustersFor: (firstStartMs: number) => number;
  /** Keeps the cluster of the first scenario that fails, or else of the last one. */
  readonly keep?: boolean | undefined;
  /** The passwords that must not appear in a report. The check adds those that it finds. */
  readonly secrets: Set<string>;
  readonly signal: AbortSignal;
  /** The environment of helm and of the user's commands. */
  readonly environment: NodeJS.ProcessEnv;
  /** Creates a folder that lasts as long as the check. */
  readonly makeFolder: () => string;
  /** Receives what the check is doing at the moment. */
  readonly onProgress?: ((text: string) => void) | undefined;
  /** Receives, every few seconds, what a long wait is waiting for. */
  readonly onWait?: ((text: string) => void) | undefined;
  /** Called before the first fault with the stores whose data the check cannot verify. */
  readonly onGaps?: ((gaps: readonly EvidenceGap[]) => Promise<void>) | undefined;
  /** Receives what a search has got done so far. */
  readonly onMilestone?: ((text: string) => void) | undefined;
}
