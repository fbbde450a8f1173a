// The options with which a cluster is started, and their limits.
import type { EmulatedVersion } from '../../../core/api/emulated-version.ts';
import type { LogLevel } from '../../../core/base/console-logger.ts';
import type { EgressAccessLevel } from '../../net/egress/plan/access.ts';
import type { AnnounceReady } from './announcement.ts';
import type { PortOptions } from './machine-ports.ts';

export const NODES_MAX = 64;

export const CLUSTER_NAME = /^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/;

export interface UpOptions extends PortOptions {
  readonly dataDir: string;
  /** The name of the kubeconfig context. */
  readonly name: string;
  /** Whether `dataDir` is the default location. */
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
  readonly hostAccess: EgressAccessLevel;
  readonly linkLocalAccess: EgressAccessLevel;
  readonly registryAccess: EgressAccessLevel;
  readonly socksPort: number;
  readonly podNetwork: string;
  /** The content of registries.yaml from `--config`. Empty if the file configures no registries. */
  readonly registries?: string;
  readonly detach: boolean;
  /** Undefined keeps the setting of the last start. */
  readonly atLogin?: boolean;
  readonly takeOver: boolean;
  readonly output: 'text' | 'json';
  readonly logLevel: LogLevel;
  /** Called once, when the cluster is ready. */
  readonly announce: AnnounceReady;
  /** Names of the options that the user gave. */
  readonly given: ReadonlySet<string>;
}
