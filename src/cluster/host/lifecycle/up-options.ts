// The options with which a cluster is started, and their limits.
import type { EmulatedVersion } from '../../../core/api/emulated-version.ts';
import type { LogLevel } from '../../../core/base/console-logger.ts';
import type { Access } from '../../net/egress/plan/access.ts';
import type { Announce } from './announcement.ts';
import type { PortOptions } from './machine-ports.ts';

export const NODES_MAX = 64;

export const CLUSTER_NAME = /^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/;

export interface UpOptions extends PortOptions {
  readonly dataDir: string;
  /** Of the context. */
  readonly name: string;
  /** `dataDir` is where it is if nobody says anything. */
  readonly isDefaultPlace: boolean;
  readonly port: number;
  readonly kubeconfig: string | undefined;
  readonly nodes: number;
  readonly runtime: 'auto' | 'sandbox' | 'process';
  readonly images: 'registry' | 'strict' | 'host';
  readonly imageVolumes: 'ignore' | 'anonymous';
  readonly durability: 'disk' | 'memory';
  readonly controllers: string;
  readonly nodeMonitorPeriod: number;
  readonly nodeMonitorGracePeriod: number;
  readonly nodeStartupGracePeriod: number;
  readonly maxContainerRestartPeriod: number;
  readonly featureGates: Readonly<Record<string, boolean>>;
  readonly emulatedVersion: EmulatedVersion;
  readonly auditLog?: string;
  readonly auditPolicyFile?: string;
  readonly dnsPort: number;
  readonly hostAccess: Access;
  readonly linkLocalAccess: Access;
  readonly registryAccess: Access;
  readonly socksPort: number;
  readonly podNetwork: string;
  /** For registries.yaml, of `--config`; empty: it names none. */
  readonly registries?: string;
  readonly detach: boolean;
  /** Undefined: as the last time. */
  readonly atLogin?: boolean;
  readonly takeOver: boolean;
  readonly output: 'text' | 'json';
  readonly logLevel: LogLevel;
  /** Called once, when the cluster is ready. */
  readonly announce: Announce;
  /** Names of the options that the user gave. */
  readonly given: ReadonlySet<string>;
}
