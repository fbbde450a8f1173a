// The options of one run of `ordinal check`.
import type { ScenarioName } from './plan/report.ts';
import type { Workload, WorkloadName } from './plan/workloads.ts';
import type { Installer } from './installers.ts';

export interface CheckOptions {
  readonly installer: Installer;
  /** The version from which `upgrade` starts. */
  readonly previous?: Installer | undefined;
  /** Prepares each new cluster. What it installs is not checked. */
  readonly setup?: Installer | undefined;
  readonly scenarios: readonly ScenarioName[];
  readonly workload?: WorkloadName | Workload | undefined;
  readonly clientImage?: string | undefined;
  readonly maxDowntimeMs?: number | undefined;
  /**
   * The limit of the first start and of each recovery. Default: it follows from the first start.
   */
  readonly timeoutMs?: number | undefined;
  /** How long a node stays away. Default: until the application has reacted. */
  readonly outageMs?: number | undefined;
  readonly notData?: readonly string[] | undefined;
  /** Keeps the cluster of the first scenario that fails, or else of the last one. */
  readonly keep?: boolean | undefined;
  readonly signal: AbortSignal;
  /** The environment of helm, kustomize and the setup command. */
  readonly environment: NodeJS.ProcessEnv;
  readonly rerunCommand: (scenario: ScenarioName) => string;
  /** Receives what the check is doing at the moment. */
  readonly onProgress?: ((text: string) => void) | undefined;
}
